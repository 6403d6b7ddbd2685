package tomlfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// ErrConflict means that an edit would damage other values, as when a key is set below one that is not a table.
var ErrConflict = errors.New("the key conflicts with another one in the file")

// Set returns text with the key at path set to value, which is a string, bool, int64 or []string. All comments and all
// other lines are kept. Lines must end in \n, not \r\n.
func Set(text string, path []string, value any) (string, error) {
	if !utf8.ValidString(fmt.Sprint(path, value)) {
		return "", errors.New("the key or the value is not valid UTF-8")
	}
	return editVerified(text, path, FormatValue(value))
}

// Delete returns text without the key or table at path. All comments and all other lines are kept. If path leads into a
// list of tables, the key is removed from each of them.
func Delete(text string, path []string) (string, error) { return editVerified(text, path, "") }

// editVerified is like edit, but parses the result to check that only the key at path has changed.
func editVerified(text string, path []string, value string) (string, error) {
	want, err := leaves(text)
	if err != nil {
		return "", err
	}
	key := FormatKey(path)
	maps.DeleteFunc(want, func(k, _ string) bool { return k == key || strings.HasPrefix(k, key+".") })
	if value != "" {
		added, err := leaves(key + " = " + value)
		if err != nil {
			return "", err
		}
		maps.Copy(want, added)
	}
	if text, err = edit(text, path, value, false); err != nil {
		return "", err
	}
	if got, err := leaves(text); err != nil || !maps.Equal(got, want) {
		return "", fmt.Errorf("%s: %w", key, ErrConflict)
	}
	return text, nil
}

// leaves returns a comparable form of each value in text that is not a table, by its dotted key. In a list of tables,
// the table's position follows the key, as in "rule.images.#0".
func leaves(text string) (map[string]string, error) {
	root, _, err := Read(text)
	all := map[string]string{}
	var walk func(path []string, position string, v any)
	walk = func(path []string, position string, v any) {
		table, isTable := v.(map[string]any)
		list, _ := v.([]any)
		switch {
		case isTable:
			for key, v := range table {
				walk(append(path, key), position, v)
			}
		case slices.ContainsFunc(list, isTableValue):
			for i, v := range list {
				walk(path, fmt.Sprintf("%s.#%d", position, i), v)
			}
		default:
			all[FormatKey(path)+position] = fmt.Sprintf("%#v", v)
		}
	}
	walk(nil, "", root)
	return all, err
}

func isTableValue(v any) bool {
	_, ok := v.(map[string]any)
	return ok
}

// edit sets the key at path to value, which is TOML source, or deletes it if value is empty. If inline is true, text
// holds the members of an inline table, and so gets no table headers.
func edit(text string, path []string, value string, inline bool) (string, error) {
	o, err := parseStatements(text)
	if err != nil {
		return "", err
	}
	found := false
	for _, e := range slices.Backward(o.Entries) {
		lines, replacement := o.LinesOf(e), ""
		before, after := text[lines.From:e.Value.From], text[e.Value.To:lines.To]
		switch {
		case value == "" && hasPrefix(e.Path, path):
			if at := strings.IndexByte(after, '#'); at >= 0 {
				replacement = after[at:]
			}
		case !e.IsHeading && slices.Equal(e.Path, path):
			replacement = before + value + after
		case e.IsInline && hasPrefix(path, e.Path):
			table, err := editInline(e.members, path[len(e.Path):], value)
			if err != nil {
				return "", err
			}
			replacement = before + table + after
		default:
			continue
		}
		text, found = text[:lines.From]+e.comments+replacement+text[lines.To:], true
	}
	if found || value == "" {
		return text, nil
	}
	return o.insert(path, value, inline), nil
}

// parseStatements returns the outline of text without the members of inline tables.
func parseStatements(text string) (Outline, error) {
	o, err := ParseOutline([]byte(text))
	o.Entries = slices.DeleteFunc(o.Entries, func(e Entry) bool { return e.isMember })
	return o, err
}

// editInline applies edit to the members of an inline table, and returns the table's new source.
func editInline(members, path []string, value string) (string, error) {
	text, err := edit(strings.Join(members, "\n"), path, value, true)
	if err != nil {
		return "", err
	}
	o, err := parseStatements(text)
	if len(o.Entries) == 0 {
		return "{}", err
	}
	var edited []string
	for _, e := range o.Entries {
		edited = append(edited, text[e.Keys[0].From:e.Value.To])
	}
	return "{ " + strings.Join(edited, ", ") + " }", err
}

// insert returns the text with a new key after the last one of its table. It appends the table if there is none.
func (o Outline) insert(path []string, value string, inline bool) string {
	if len(o.Text) > 0 && o.Text[len(o.Text)-1] != '\n' {
		o.Text = append(o.Text, '\n')
	}
	text, parent := string(o.Text), path[:len(path)-1]
	pair := func(table []string) string { return FormatKey(path[len(table):]) + " = " + value + "\n" }
	for _, e := range slices.Backward(o.Entries) {
		if hasPrefix(parent, e.Table()) && hasPrefix(e.Path, parent) { // under the table's header, or a dotted sibling
			at := o.LinesOf(e).To
			return text[:at] + pair(e.Table()) + text[at:]
		}
	}
	switch {
	case inline, len(parent) == 0 && len(o.Entries) == 0:
		return text + pair(nil)
	case len(parent) == 0: // before the first header, and before the comments that describe it
		at := commentLinesRegexp().FindStringIndex(text[:o.LinesOf(o.Entries[0]).From])[0]
		return text[:at] + pair(nil) + "\n" + text[at:]
	case !strings.HasSuffix("\n\n"+text, "\n\n"):
		text += "\n"
	}
	return text + "[" + FormatKey(parent) + "]\n" + pair(parent)
}

// commentLinesRegexp matches the comment lines that end a text, if any.
var commentLinesRegexp = lazyregexp.New(`(?m)^([ \t]*#.*\n)*\z`)

func hasPrefix(path, prefix []string) bool {
	return len(path) >= len(prefix) && slices.Equal(path[:len(prefix)], prefix)
}

var bareKeyRegexp = lazyregexp.New(`^[\w-]+$`)

// FormatKey returns path as a dotted key, with quotes where TOML needs them.
func FormatKey(path []string) string {
	parts := slices.Clone(path)
	for i, part := range parts {
		if !bareKeyRegexp().MatchString(part) {
			parts[i] = FormatValue(part)
		}
	}
	return strings.Join(parts, ".")
}

// FormatValue returns v as TOML. Unlike toml.Marshal, it writes strings in double quotes, as the manual does.
func FormatValue(v any) string {
	if list, ok := v.([]string); ok {
		quoted := make([]string, len(list))
		for i, s := range list {
			quoted[i] = FormatValue(s)
		}
		return "[" + strings.Join(quoted, ", ") + "]"
	}
	var b strings.Builder
	e := json.NewEncoder(&b) // JSON scalars are valid TOML, except for an unescaped DEL
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // cannot fail for the types that Set accepts
	return strings.ReplaceAll(strings.TrimSpace(b.String()), "\x7f", `\u007f`)
}
