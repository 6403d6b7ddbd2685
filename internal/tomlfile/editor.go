package tomlfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pelletier/go-toml/v2"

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
	return editVerified(text, path, formatValue(value))
}

// Delete returns text without the key or table at path. All comments and all other lines are kept.
func Delete(text string, path []string) (string, error) { return editVerified(text, path, "") }

// editVerified is like edit, but parses the result to check that only the key at path has changed.
func editVerified(text string, path []string, value string) (string, error) {
	want, err := leaves(text)
	if err != nil {
		return "", err
	}
	key := formatKey(path)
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

// leaves returns a comparable form of each value in text that is not a table, by its dotted key.
func leaves(text string) (map[string]string, error) {
	root, _, err := Read(text)
	all := map[string]string{}
	var walk func(path []string, v any)
	walk = func(path []string, v any) {
		table, ok := v.(map[string]any)
		if !ok {
			all[formatKey(path)] = fmt.Sprintf("%#v", v)
		}
		for key, v := range table {
			walk(append(path, key), v)
		}
	}
	walk(nil, root)
	return all, err
}

// edit sets the key at path to value, which is TOML source, or deletes it if value is empty. If inline is true, text
// holds the members of an inline table, and so gets no table headers.
func edit(text string, path []string, value string, inline bool) (string, error) {
	valid := text
	if toml.Unmarshal([]byte(text), new(map[string]any)) != nil {
		valid = fixQuotes(text) // keeps the line numbers
	}
	all, err := parseStatements(valid)
	if err != nil {
		return "", err
	}
	lines, found := strings.Split(text, "\n"), false
	for _, s := range slices.Backward(all) {
		var replacement []string
		switch at := s.path(); {
		case value == "" && hasPrefix(at, path):
			replacement = s.commentLines(lines[s.first])
		case s.key != nil && slices.Equal(at, path):
			replacement = append(s.comments, s.prefix+value+s.suffix)
		case s.inline && hasPrefix(path, at):
			table, err := editInline(s.members, path[len(at):], value)
			if err != nil {
				return "", err
			}
			replacement = append(s.comments, s.prefix+table+s.suffix)
		default:
			continue
		}
		lines, found = slices.Replace(lines, s.first, s.end, replacement...), true
	}
	if !found && value != "" {
		lines = insert(lines, all, path, value, inline)
	}
	return strings.Join(lines, "\n"), nil
}

// commentLines returns the comments that remain when s, which begins with firstLine, is deleted.
func (s statement) commentLines(firstLine string) []string {
	rest := s.suffix
	if s.key == nil {
		_, rest, _ = strings.Cut(firstLine, "]")
	}
	if _, comment, ok := strings.Cut(rest, "#"); ok {
		return append(s.comments, "#"+comment)
	}
	return s.comments
}

// editInline applies edit to the members of an inline table, and returns the table's new source.
func editInline(members, path []string, value string) (string, error) {
	text, err := edit(strings.Join(members, "\n"), path, value, true)
	if err != nil {
		return "", err
	}
	all, err := parseStatements(text)
	if len(all) == 0 {
		return "{}", err
	}
	lines, edited := strings.Split(text, "\n"), make([]string, len(all))
	for i, s := range all {
		edited[i] = strings.Join(lines[s.first:s.end], "\n")
	}
	return "{ " + strings.Join(edited, ", ") + " }", err
}

// insert adds a key after the last one of its table. It appends the table if there is none.
func insert(lines []string, all []statement, path []string, value string, inline bool) []string {
	if lines[len(lines)-1] != "" {
		lines = append(lines, "")
	}
	parent, end := path[:len(path)-1], len(lines)-1
	pair := func(table []string) string { return formatKey(path[len(table):]) + " = " + value }
	for _, s := range slices.Backward(all) {
		if hasPrefix(parent, s.table) && hasPrefix(s.path(), parent) { // under the table's header, or a dotted sibling
			return slices.Insert(lines, s.end, pair(s.table))
		}
	}
	switch {
	case inline, len(parent) == 0 && len(all) == 0:
		return slices.Insert(lines, end, pair(nil))
	case len(parent) == 0: // before the first header, and before the comments that describe it
		at := all[0].first
		for at > 0 && strings.HasPrefix(strings.TrimSpace(lines[at-1]), "#") {
			at--
		}
		return slices.Insert(lines, at, pair(nil), "")
	case end > 0 && lines[end-1] != "":
		lines, end = append(lines, ""), end+1
	}
	return slices.Insert(lines, end, "["+formatKey(parent)+"]", pair(parent))
}

func hasPrefix(path, prefix []string) bool {
	return len(path) >= len(prefix) && slices.Equal(path[:len(prefix)], prefix)
}

var bareKeyRegexp = lazyregexp.New(`^[\w-]+$`)

func formatKey(path []string) string {
	parts := slices.Clone(path)
	for i, part := range parts {
		if !bareKeyRegexp().MatchString(part) {
			parts[i] = formatValue(part)
		}
	}
	return strings.Join(parts, ".")
}

// formatValue returns v as TOML. Unlike toml.Marshal, it writes strings in double quotes, as the manual does.
func formatValue(v any) string {
	if list, ok := v.([]string); ok {
		quoted := make([]string, len(list))
		for i, s := range list {
			quoted[i] = formatValue(s)
		}
		return "[" + strings.Join(quoted, ", ") + "]"
	}
	var b strings.Builder
	e := json.NewEncoder(&b) // JSON scalars are valid TOML, except for an unescaped DEL
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // cannot fail for the types that Set accepts
	return strings.ReplaceAll(strings.TrimSpace(b.String()), "\x7f", `\u007f`)
}
