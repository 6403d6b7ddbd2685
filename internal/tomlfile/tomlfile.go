// Package tomlfile reads and edits TOML files that people write by hand. [Read] gives the line of each key, for error
// messages. An [Outline] locates keys and values in the text, so that an edit keeps all other bytes. [Set] and [Delete]
// are such edits.
package tomlfile

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// Read parses TOML text. It returns the values and the line number of each key.
func Read(text string) (map[string]any, Lines, error) {
	doc := map[string]any{}
	err := toml.Unmarshal([]byte(text), &doc)
	if d, ok := errors.AsType[*toml.DecodeError](err); ok {
		row, _ := d.Position()
		err = fmt.Errorf("line %d: %w", row, explain(d, strings.Split(text, "\n")[row-1]))
	}
	if err != nil {
		return nil, nil, err
	}
	o, err := ParseOutline([]byte(text))
	return doc, o.lineNumbers(), err
}

// unquotedRegexp matches a line whose value lacks its opening quote, or its closing one.
var unquotedRegexp = lazyregexp.New(`^[^=]*=[\s\[]*([^\s"'\[\]{#]|"[^"]*$|'[^']*$)`)

// explain returns the cause of a syntax error in line. It does not quote the line, which may hold a password.
func explain(err error, line string) error {
	line, _, _ = strings.Cut(line, " #")
	switch {
	case toml.Unmarshal([]byte(line+"\n"), new(map[string]any)) == nil: // as for a key that is set twice
		return err
	case strings.ContainsAny(line, "“”„‟″‘’"):
		return errors.New(`curly quotes are not TOML; use straight ones, as in key = "value"`)
	case unquotedRegexp().MatchString(line):
		return errors.New(`a quote is missing; write text as key = "value"`)
	case strings.Contains(line, `\`):
		return fmt.Errorf(`%w; write text with backslashes as key = 'value'`, err)
	}
	return fmt.Errorf(`%w; want key = "value"`, err)
}

// Lines maps the path of each key, such as "storage.quota" or "rule[0].images", to its line number.
type Lines map[string]int

func (o Outline) lineNumbers() Lines {
	lines, tables := Lines{}, map[string]int{} // tables counts the headings of each array so far
	for _, e := range o.Entries {
		path := ""
		for i, key := range e.Path {
			path = JoinKey(path, key)
			lines[path] = cmp.Or(lines[path], e.line)
			if e.isArray && i == len(e.Path)-1 {
				tables[path]++
			}
			if n := tables[path]; n > 0 {
				path = fmt.Sprintf("%s[%d]", path, n-1)
				lines[path] = cmp.Or(lines[path], e.line)
			}
		}
	}
	return lines
}

// JoinKey returns the dotted path of key in the table at path. An empty path is the top level.
func JoinKey(path, key string) string {
	if path == "" {
		return key
	}
	return path + "." + key
}

// Prefix returns an error prefix such as "line 7: " for the key at path, or else for its enclosing table. It returns
// "" if neither is found.
func (l Lines) Prefix(path string) string {
	for path != "" {
		if n := l[path]; n > 0 {
			return fmt.Sprintf("line %d: ", n)
		}
		path = path[:max(strings.LastIndexAny(path, ".["), 0)]
	}
	return ""
}

// List returns the elements of a parsed list. Any other value counts as a list of one.
func List(v any) []any {
	if list, ok := v.([]any); ok {
		return list
	}
	return []any{v}
}

// Text formats a scalar TOML value as a user would type it. It also accepts a list with a single element.
func Text(v any) (string, error) {
	switch v := v.(type) {
	case string:
		return v, nil
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64), nil
	case toml.LocalTime:
		if v.Second == 0 && v.Nanosecond == 0 {
			return fmt.Sprintf("%02d:%02d", v.Hour, v.Minute), nil
		}
		return "", fmt.Errorf("%v: want a time of day as HH:MM", v)
	case map[string]any:
		return "", errors.New(`want one value, such as "text", not a table`)
	case []any:
		if len(v) == 1 {
			return Text(v[0])
		}
		return "", errors.New("want one value, not a list")
	}
	return fmt.Sprint(v), nil
}
