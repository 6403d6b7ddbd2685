package setup

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/tomlfile"
)

// configPathEditor sets containerd's config_path to value in the given TOML table.
//
// Where possible it adds a marked block and comments out the old line. If the key shares a line with other settings,
// it edits the line in place and records the edit in a trailing comment.
type configPathEditor struct {
	table []string
	value string
	also  []string // a second table that gets the setting, or nil
}

const (
	configPathKey  = "config_path"
	markerReplaced = ` # dockchain setup: was `
	markerWasEmpty = markerReplaced + `""`
	markerAdded    = " # dockchain setup: added "
	// configHeader is the first line of a newly created config.toml. All containerd versions accept it.
	configHeader = "version = 2\n"
)

func (c configPathEditor) added() []string { return []string{c.value} }

func (c configPathEditor) line() string { return fmt.Sprintf("%s = %q", configPathKey, c.value) }

func (c configPathEditor) add(text []byte) ([]byte, error) {
	doc, err := parseTOML(text)
	if err != nil {
		return nil, err
	}
	text = bytes.TrimPrefix(text, byteOrderMark)
	if len(doc) == 0 { // empty, or only comments
		if len(text) > 0 && text[len(text)-1] != '\n' {
			text = append(slices.Clone(text), '\n')
		}
		text = append(slices.Clip(text), configHeader...)
		doc["version"] = int64(2)
	}
	o, err := tomlfile.ParseOutline(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	after := c.insert(o)
	is, err := parseTOML(after)
	if err != nil || !reflect.DeepEqual(is, withValue(doc, c.value, append(slices.Clone(c.table), configPathKey)...)) {
		return nil, fmt.Errorf("%w: cannot insert %s: write it below %s by hand", ErrUnreadable, c.line(), strings.TrimSpace(formatHeading(c.table)))
	}
	if c.also != nil {
		return configPathEditor{table: c.also, value: c.value}.add(after)
	}
	return after, nil
}

// insert returns the text with config_path set, whether its table is a [heading], an inline table or dotted keys.
func (c configPathEditor) insert(o tomlfile.Outline) []byte {
	if v, ok := o.Value(append(slices.Clone(c.table), configPathKey)); ok {
		lines := o.LinesOf(v)
		before := bytes.TrimSpace(o.Text[lines.From:v.Keys[0].From])
		after := bytes.TrimSpace(o.Text[v.Value.To:lines.To])
		alone := len(before) == 0 && (len(after) == 0 || after[0] == '#')
		remark := markerReplaced + string(o.Text[v.Value.From:v.Value.To])
		switch {
		case v.IsEmpty:
			remark = markerWasEmpty
		case alone && len(v.Keys) == 1:
			return replaceValue(o, v, c.line()+"\n")
		}
		return replaceInLine(o.Text, v.Value, fmt.Sprintf("%q", c.value), remark)
	}
	if h, ok := o.Heading(c.table); ok {
		return insertBlock(o.Text, o.LinesOf(h).To, c.line()+"\n")
	}
	for n := len(c.table); n > 0; n-- {
		v, ok := o.Value(c.table[:n])
		if !ok || !v.IsInline {
			continue
		}
		setting := tomlfile.FormatKey(append(slices.Clone(c.table[n:]), configPathKey)) + c.line()[len(configPathKey):]
		afterBrace := tomlfile.Span{From: v.Value.From + 1, To: v.Value.From + 1}
		if v.IsEmpty {
			return replaceInLine(o.Text, afterBrace, setting, markerAdded+setting)
		}
		return replaceInLine(o.Text, afterBrace, setting+", ", markerAdded+setting)
	}
	definesTable := func(e tomlfile.Entry) bool { // as a.b = 1 defines a
		n := len(c.table)
		return len(e.Table()) < n && n < len(e.Path) && slices.Equal(e.Path[:n], c.table)
	}
	if v, ok := o.Find(definesTable); ok {
		table := o.Text[v.Keys[0].From:v.Keys[len(c.table)-len(v.Table())-1].To]
		return insertBlock(o.Text, o.LinesOf(v).From, string(table)+"."+c.line()+"\n")
	}
	return insertBlock(o.Text, len(o.Text), formatHeading(c.table)+c.line()+"\n")
}

// replaceInLine returns text with the span s replaced, and remark appended to that line.
func replaceInLine(text []byte, s tomlfile.Span, with, remark string) []byte {
	rest, _, _ := bytes.Cut(text[s.To:], []byte("\n"))
	end := s.To + len(bytes.TrimRight(rest, "\r"))
	return slices.Concat(text[:s.From], []byte(with), text[s.To:end], []byte(remark), text[end:])
}

// replacedRegexp matches a line whose config_path was replaced in place. Group 2 is the current value and group 4 the
// original.
var replacedRegexp = lazyregexp.New(`^(.*config_path["']?\s*=\s*)("[^"]*"|'[^']*')(.*)` + markerReplaced + `("[^"]*"|'[^']*')$`)

func (c configPathEditor) remove(text, before []byte) ([]byte, error) {
	left, err := tomlBlock{}.remove(text, before)
	if err != nil {
		return nil, err
	}
	if !bytes.Contains(text, []byte(disabledPrefix)) && !sameSettings(left, text) {
		left = withoutLine(text, c.line())
	}
	if !bytes.Contains(text, []byte("# dockchain setup: ")) {
		left = c.removeUnmarked(text, before)
	}
	lines := splitLines(left)
	for i, l := range lines {
		body := strings.TrimRight(l, "\r\n")
		end := l[len(body):]
		if m := replacedRegexp().FindStringSubmatch(body); m != nil {
			if strings.Trim(m[2], `"'`) == c.value {
				m[2] = m[4]
			}
			lines[i] = m[1] + m[2] + m[3] + end
		}
		if rest, setting, ok := cutLast(body, markerAdded); ok {
			lines[i] = strings.Replace(strings.Replace(rest, setting+", ", "", 1), setting, "", 1) + end
		}
	}
	return withoutVersion(strings.Join(lines, ""), before), nil
}

// withoutVersion removes the "version = 2" line that setup added to containerd's config.toml. It does so only if the
// original content, before, had no settings, and that line is the only setting left in text.
func withoutVersion(text string, before []byte) []byte {
	was, err := parseTOML(before)
	is, err2 := parseTOML([]byte(text))
	if err != nil || err2 != nil || len(was) > 0 || len(is) > 1 {
		return []byte(text)
	}
	return []byte(strings.Replace(text, configHeader, "", 1))
}

// removeUnmarked returns text, a containerd config.toml, with config_path reset to its value in before, the original
// content. It is for files that lost setup's marker comments because a tool such as nvidia-ctk rewrote them.
func (c configPathEditor) removeUnmarked(text, before []byte) []byte {
	o, err := tomlfile.ParseOutline(text)
	if err != nil {
		return text
	}
	ours, ok := o.Find(func(e tomlfile.Entry) bool {
		isOurs := !e.IsHeading && string(bytes.Trim(o.Text[e.Value.From:e.Value.To], `"'`)) == c.value
		return isOurs && e.Path[len(e.Path)-1] == configPathKey && slices.Contains(e.Path, "registry")
	})
	if !ok {
		return text
	}
	was := []byte(`""`)
	if o, err := tomlfile.ParseOutline(before); err == nil {
		if v, ok := o.Value(ours.Path); ok {
			was = o.Text[v.Value.From:v.Value.To]
		} else if bytes.Contains(before, []byte(c.value)) {
			return text
		}
	}
	mark := text[:len(text)-len(o.Text)] // the outline leaves out a byte order mark
	return slices.Concat(mark, o.Text[:ours.Value.From], was, o.Text[ours.Value.To:])
}

// sameSettings reports whether every TOML setting in left, the file with setup's lines removed, is also in text, the
// file before the removal. It is false if the user added keys under a table heading that setup wrote, since removing
// the heading moves them to another table.
func sameSettings(left, text []byte) bool {
	is, err := parseTOML(left)
	was, err2 := parseTOML(text)
	return err2 != nil || (err == nil && isSubset(is, was))
}

// withoutLine removes dockchain's block markers and the line setting from text, but keeps the table heading.
func withoutLine(text []byte, setting string) []byte {
	lines := slices.DeleteFunc(splitLines(text), func(l string) bool {
		l = strings.TrimSpace(l)
		return l == blockBegin || l == blockEnd || l == setting
	})
	return []byte(strings.Join(lines, ""))
}

func cutLast(s, sep string) (before, after string, ok bool) {
	i := strings.LastIndex(s, sep)
	if i < 0 {
		return s, "", false
	}
	return s[:i], s[i+len(sep):], true
}

// withValue returns a copy of doc with value set at path. It does not modify doc.
func withValue(doc map[string]any, value any, path ...string) map[string]any {
	out := make(map[string]any, len(doc)+1)
	for k, v := range doc {
		out[k] = v
	}
	if len(path) == 1 {
		out[path[0]] = value
		return out
	}
	below, _ := doc[path[0]].(map[string]any)
	out[path[0]] = withValue(below, value, path[1:]...)
	return out
}

func formatHeading(table []string) string { return "[" + tomlfile.FormatKey(table) + "]\n" }
