package setup

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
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
	o, err := parseOutline(text)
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
func (c configPathEditor) insert(o tomlOutline) []byte {
	if v, ok := o.valueOf(append(slices.Clone(c.table), configPathKey)); ok {
		from := o.lineStart(v.keys[0].from)
		before, after := bytes.TrimSpace(o.text[from:v.keys[0].from]), bytes.TrimSpace(o.text[v.to:o.lineEnd(v.to)])
		alone := len(before) == 0 && (len(after) == 0 || after[0] == '#')
		switch {
		case v.empty:
			return o.replaceInLine(v.span, fmt.Sprintf("%q", c.value), markerWasEmpty)
		case alone && len(v.keys) == 1:
			text := slices.Concat(o.text[:from], []byte(disabledPrefix), o.text[from:])
			return insertBlock(text, from, c.line()+"\n")
		}
		return o.replaceInLine(v.span, fmt.Sprintf("%q", c.value), markerReplaced+string(o.text[v.from:v.to]))
	}
	if h, ok := o.heading(c.table); ok {
		return insertBlock(o.text, o.lineEnd(h.keys[0].to), c.line()+"\n")
	}
	for n := len(c.table); n > 0; n-- {
		v, ok := o.valueOf(c.table[:n])
		if !ok || !v.inline {
			continue
		}
		setting := formatKey(append(slices.Clone(c.table[n:]), configPathKey)) + c.line()[len(configPathKey):]
		if comma := ", "; !v.empty {
			return o.replaceInLine(span{v.to, v.to}, setting+comma, markerAdded+setting)
		}
		return o.replaceInLine(span{v.to, v.to}, setting, markerAdded+setting)
	}
	if v, table, ok := o.dotted(c.table); ok {
		return insertBlock(o.text, o.lineStart(v.keys[0].from), string(o.text[table.from:table.to])+"."+c.line()+"\n")
	}
	return insertBlock(o.text, len(o.text), formatHeading(c.table)+c.line()+"\n")
}

// replaceInLine returns the text with span s replaced, and remark appended to that line.
func (o tomlOutline) replaceInLine(s span, with, remark string) []byte {
	end := len(bytes.TrimRight(o.text[:o.lineEnd(s.to)], "\r\n"))
	return slices.Concat(o.text[:s.from], []byte(with), o.text[s.to:end], []byte(remark), o.text[end:])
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
	o, err := parseOutline(text)
	if err != nil {
		return text
	}
	ours, ok := findEntry(o.values, func(p tomlEntry) bool {
		return p.path[len(p.path)-1] == configPathKey && slices.Contains(p.path, "registry") && string(bytes.Trim(text[p.from:p.to], `"'`)) == c.value
	})
	if !ok {
		return text
	}
	was := []byte(`""`)
	if o, err := parseOutline(before); err == nil {
		if v, ok := o.valueOf(ours.path); ok {
			was = before[v.from:v.to]
		} else if bytes.Contains(before, []byte(c.value)) {
			return text
		}
	}
	return slices.Concat(text[:ours.from], was, text[ours.to:])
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

func formatHeading(table []string) string { return "[" + formatKey(table) + "]\n" }

var bareKeyRegexp = lazyregexp.New(`^[A-Za-z0-9_-]+$`)

func formatKey(path []string) string {
	quoted := slices.Clone(path)
	for i, k := range path {
		if !bareKeyRegexp().MatchString(k) {
			quoted[i] = fmt.Sprintf("%q", k)
		}
	}
	return strings.Join(quoted, ".")
}
