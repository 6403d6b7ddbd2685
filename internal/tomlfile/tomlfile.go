// Package tomlfile parses handwritten TOML leniently. It accepts strings without quotes or with typographic quotes,
// and its errors include the line number. [Set] and [Delete] edit such a file, and keep its comments and order.
//
//	upload_limit = “5MB”
//	registry = 127.0.0.1:5000
package tomlfile

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// Read parses TOML text, repairing its quotes if necessary. It returns the values and the line number of each key.
func Read(text string) (map[string]any, Lines, error) {
	var given map[string]any
	err := toml.Unmarshal([]byte(text), &given)
	if err == nil {
		return given, indexLines(text), nil
	}
	mended := fixQuotes(text)
	clear(given) // the first attempt stored the values before the error
	if toml.Unmarshal([]byte(mended), &given) == nil {
		return given, indexLines(mended), nil
	}
	var d *toml.DecodeError
	if !errors.As(err, &d) {
		return nil, nil, err
	}
	row, _ := d.Position()
	return nil, nil, fmt.Errorf(`line %d: %w; want key = "value"`, row, err)
}

var (
	headingRegexp = lazyregexp.New(`^\s*(\[\[?)\s*([^\[\]]+?)\s*\]`)
	keyRegexp     = lazyregexp.New(`^(\s*["']?([\w.-]+)["']?\s*)[=:]\s*(.*?)\s*$`)
)

// Lines maps the path of each key, such as "storage.quota" or "rule[0].images", to its line number.
type Lines map[string]int

func indexLines(text string) Lines {
	lines, table, tables := Lines{}, "", map[string]int{}
	long := ""
	for i, line := range strings.Split(text, "\n") {
		inside := long != ""
		if long = openQuoteAfter(long, line); inside {
			continue
		}
		if m := headingRegexp().FindStringSubmatch(line); m != nil {
			table = m[2]
			if m[1] == "[[" {
				table = fmt.Sprintf("%s[%d]", m[2], tables[m[2]])
				tables[m[2]]++
			}
			lines[table] = i + 1
		} else if m := keyRegexp().FindStringSubmatch(line); m != nil && lines[JoinKey(table, m[2])] == 0 {
			lines[JoinKey(table, m[2])] = i + 1
		}
	}
	return lines
}

// openQuoteAfter returns the delimiter of the multi-line string that is still open after line, or "" if there is none.
// The argument open is the result for the previous line.
func openQuoteAfter(open, line string) string {
	for line != "" {
		if open != "" {
			_, rest, closed := strings.Cut(line, open)
			if !closed {
				return open
			}
			open, line = "", rest
			continue
		}
		at := strings.IndexAny(line, `#"'`)
		if at < 0 || line[at] == '#' {
			return ""
		}
		quote := line[at : at+1]
		if line = line[at:]; strings.HasPrefix(line, strings.Repeat(quote, 3)) {
			open, line = strings.Repeat(quote, 3), line[3:]
			continue
		}
		_, line, _ = strings.Cut(line[1:], quote)
	}
	return open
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
		path = path[:max(strings.LastIndexByte(path, '.'), 0)]
	}
	return ""
}

// fixQuotes puts ASCII quotes around values that have no quotes or typographic ones, as in upload_limit = “5MB”,
// registry = 127.0.0.1:5000 or home = C:\dockchain. Use it only on text that failed to parse.
func fixQuotes(text string) string {
	lines := strings.Split(text, "\n")
	long := ""
	for i, line := range lines {
		inside := long != ""
		if long = openQuoteAfter(long, line); inside || long != "" {
			continue
		}
		m := keyRegexp().FindStringSubmatch(line)
		if m == nil || isTOML(m[3]) {
			continue
		}
		value, _, _ := strings.Cut(m[3], " #")
		comment := m[3][len(value):]
		plain := strings.NewReplacer("“", `"`, "”", `"`, "„", `"`, "‟", `"`, "″", `"`, "‘", "'", "’", "'", "\u00a0", " ").Replace(value)
		switch bare := strings.Trim(plain, " \t\"'"); {
		case isTOML(plain):
			value = plain
		case bare == "" || strings.ContainsAny(bare, `"'[]{}`):
			continue
		case strings.Contains(bare, `\`):
			value = "'" + bare + "'"
		default:
			value = strconv.Quote(bare)
		}
		lines[i] = m[1] + "= " + value
		if isTOML(value + comment) {
			lines[i] += comment
		}
	}
	return strings.Join(lines, "\n")
}

func isTOML(value string) bool {
	var v map[string]any
	return toml.Unmarshal([]byte("v = "+value), &v) == nil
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
