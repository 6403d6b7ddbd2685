package typed

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// JSON undoes the reformatting of a JSON file by removing white space and unnecessary string escapes. Member order and
// numbers are preserved, so signatures over the compact form verify again.
func JSON(b []byte) ([]byte, error) {
	text, err := Saved(b)
	if err != nil {
		return nil, err
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, text); err != nil {
		return nil, fmt.Errorf("%w: it is not JSON: %w", ErrNotText, err)
	}
	rest := compact.Bytes()
	out := make([]byte, 0, len(rest))
	for {
		from := bytes.IndexByte(rest, '"')
		if from < 0 {
			return append(out, rest...), nil
		}
		end := from + 1
		for ; rest[end] != '"'; end++ {
			if rest[end] == '\\' {
				end++
			}
		}
		var s string
		if err := json.Unmarshal(rest[from:end+1], &s); err != nil {
			return nil, fmt.Errorf("%w: it is not JSON: %w", ErrNotText, err)
		}
		out = appendString(append(out, rest[:from]...), s)
		rest = rest[end+1:]
	}
}

// appendString appends s as a JSON string, with only the required escapes.
func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		switch c := s[i]; {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c == '\n':
			b = append(b, `\n`...)
		case c < ' ':
			b = fmt.Appendf(b, `\u%04x`, c)
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}
