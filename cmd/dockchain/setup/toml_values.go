package setup

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// setValues sets keys of a table to strings or lists of strings, in marked blocks.
func setValues(text []byte, table string, values map[string]any) ([]byte, error) {
	has := func(key string) bool {
		doc, _ := parseTOML(text) // nil if an edit has broken it
		value := lookup(doc, strings.Split(table+"."+key, ".")...)
		return assignment(key, value) == assignment(key, values[key])
	}
	added := ""
	for _, key := range slices.DeleteFunc(keysOf(values), has) {
		o, _ := parseOutline(text) // the result is checked below
		if old, ok := o.valueOf(strings.Split(table+"."+key, ".")); ok && len(old.keys) == 1 {
			text = replaceValue(o, old, assignment(key, values[key]))
		} else {
			added += assignment(key, values[key])
		}
	}
	o, _ := parseOutline(text)
	switch heading, ok := o.heading(strings.Split(table, ".")); {
	case added == "":
	case ok:
		text = insertBlock(o.text, o.lineEnd(heading.keys[0].from), added)
	default:
		text = insertBlock(o.text, len(o.text), "["+table+"]\n"+added)
	}
	for _, key := range keysOf(values) {
		if !has(key) {
			line := strings.TrimSpace(assignment(key, values[key]))
			return nil, fmt.Errorf("%w: set %s.%s yourself", ErrUnreadable, table, line)
		}
	}
	return text, nil
}

// assignment returns the line that sets key to a string, or to a decoded list of strings.
func assignment(key string, value any) string {
	if s, ok := value.(string); ok {
		return fmt.Sprintf("%s = %q\n", key, s)
	}
	quoted := stringList(value)
	for i, s := range quoted {
		quoted[i] = strconv.Quote(s)
	}
	return key + " = [" + strings.Join(quoted, ", ") + "]\n"
}

// replaceValue comments out the assignment old, and inserts line before it in a marked block.
func replaceValue(o tomlOutline, old tomlEntry, line string) []byte {
	from := o.lineStart(old.keys[0].from)
	to := o.lineEnd(from)
	for validateTOML(o.text[from:to]) != nil && to < len(o.text) {
		to = o.lineEnd(to)
	}
	out := slices.Concat(o.text[:from], []byte(wrapInMarkers(line)))
	for l := range bytes.Lines(o.text[from:to]) {
		out = append(append(out, disabledPrefix...), l...)
	}
	return append(out, o.text[to:]...)
}
