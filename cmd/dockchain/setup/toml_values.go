package setup

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/tomlfile"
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
		o, _ := tomlfile.ParseOutline(text) // the result is checked below
		if old, ok := o.Value(strings.Split(table+"."+key, ".")); ok && len(old.Keys) == 1 {
			text = replaceValue(o, old, assignment(key, values[key]))
		} else {
			added += assignment(key, values[key])
		}
	}
	if added != "" {
		o, _ := tomlfile.ParseOutline(text)
		text = addToTable(o, strings.Split(table, "."), added)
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
	if _, isText := value.(string); !isText {
		value = stringList(value)
	}
	return key + " = " + tomlfile.FormatValue(value) + "\n"
}

// addToTable inserts lines in a marked block below the heading of table. It appends the heading if there is none.
func addToTable(o tomlfile.Outline, table []string, lines string) []byte {
	if heading, ok := o.Heading(table); ok {
		return insertBlock(o.Text, o.LinesOf(heading).To, lines)
	}
	return insertBlock(o.Text, len(o.Text), formatHeading(table)+lines)
}

// replaceValue comments out the assignment old, and inserts line before it in a marked block.
func replaceValue(o tomlfile.Outline, old tomlfile.Entry, line string) []byte {
	lines := o.LinesOf(old)
	out := slices.Concat(o.Text[:lines.From], []byte(wrapInMarkers(line)))
	for l := range bytes.Lines(o.Text[lines.From:lines.To]) {
		out = append(append(out, disabledPrefix...), l...)
	}
	return append(out, o.Text[lines.To:]...)
}

// listStart returns the offset after the opening bracket of an entry whose value is a list.
func listStart(o tomlfile.Outline, list tomlfile.Entry) int {
	return list.Value.From + bytes.IndexByte(o.Text[list.Value.From:], '[') + 1
}
