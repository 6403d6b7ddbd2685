package ledger

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"strconv"
	"unicode/utf8"
)

// This file implements the canonical JSON described in the package comment. The append functions write it, and
// jsonReader rejects any other form, so each value has exactly one encoding.

const maxSafeInteger = 1<<53 - 1 // largest integer that all JSON implementations represent exactly

var strictBase64 = base64.StdEncoding.Strict()

func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		switch c := s[i]; c {
		case '"', '\\':
			b = append(b, '\\', c)
		case '\n':
			b = append(b, '\\', 'n')
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}

func appendBase64(b, raw []byte) []byte {
	b = append(b, '"')
	b = strictBase64.AppendEncode(b, raw)
	return append(b, '"')
}

// jsonReader parses canonical JSON sequentially. After the first error, all reads return zero values.
type jsonReader struct {
	all  []byte
	text string // the input as a string, to slice results from; if empty, they are copied
	pos  int
	err  error
}

func (r *jsonReader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf("byte %d: %s", r.pos, fmt.Sprintf(format, args...))
	}
}

func (r *jsonReader) rest() []byte {
	if r.err != nil {
		return nil
	}
	return r.all[r.pos:]
}

// lit consumes the literal s, or fails if s does not come next.
func (r *jsonReader) lit(s string) {
	if !r.opt(s) {
		r.fail("want %s", s)
	}
}

// opt consumes s if it comes next, and reports whether it did.
func (r *jsonReader) opt(s string) bool {
	rest := r.rest()
	if len(rest) < len(s) || string(rest[:len(s)]) != s {
		return false
	}
	r.pos += len(s)
	return true
}

// end returns the reader's first error, or an error if input remains.
func (r *jsonReader) end() error {
	if r.err == nil && r.pos != len(r.all) {
		r.fail("unexpected data at the end")
	}
	return r.err
}

// str reads a string of at most limit bytes.
func (r *jsonReader) str(limit int) string {
	r.lit(`"`)
	rest := r.rest()
	end := bytes.IndexByte(rest, '"')
	if end >= 0 && bytes.IndexByte(rest[:end], '\\') < 0 { // no escapes: the usual case
		start := r.pos
		if s := r.checked(rest[:end], end+1, limit); r.text == "" || r.err != nil {
			return string(s)
		}
		return r.text[start : start+end]
	}
	var out []byte
	for i := 0; i < len(rest); i++ {
		switch c := rest[i]; c {
		case '"':
			return string(r.checked(out, i+1, limit))
		case '\\':
			i++
			switch {
			case i < len(rest) && (rest[i] == '"' || rest[i] == '\\'):
				out = append(out, rest[i])
			case i < len(rest) && rest[i] == 'n':
				out = append(out, '\n')
			default:
				r.fail("escape that is not allowed")
				return ""
			}
		default:
			out = append(out, c)
		}
		if len(out) > limit {
			break
		}
	}
	r.fail("string is not closed or too long, the limit is %d bytes", limit)
	return ""
}

// checked validates the length and encoding of the string content raw, consumes advance bytes, and returns raw.
func (r *jsonReader) checked(raw []byte, advance, limit int) []byte {
	switch {
	case r.err != nil:
		return nil
	case len(raw) > limit:
		r.fail("string too long, the limit is %d bytes", limit)
		return nil
	case !utf8.Valid(raw) || hasRawControl(r.all[r.pos:r.pos+advance]):
		r.fail("string is not clean UTF-8")
		return nil
	}
	r.pos += advance
	return raw
}

func hasRawControl(b []byte) bool {
	for _, c := range b {
		if c < 0x20 {
			return true
		}
	}
	return false
}

// num reads an integer from 0 to limit without leading zeros.
func (r *jsonReader) num(limit uint64) uint64 {
	rest := r.rest()
	n := 0
	for n < len(rest) && n < 20 && rest[n] >= '0' && rest[n] <= '9' {
		n++
	}
	v, err := strconv.ParseUint(string(rest[:n]), 10, 64)
	if err != nil || v > limit || (n > 1 && rest[0] == '0') {
		r.fail("want an integer of 0 to %d", limit)
		return 0
	}
	r.pos += n
	return v
}

// base64 reads a base64 string that decodes to at most limit bytes.
func (r *jsonReader) base64(limit int) []byte {
	r.lit(`"`)
	rest := r.rest()
	end := bytes.IndexByte(rest, '"')
	if end < 0 || end > base64.StdEncoding.EncodedLen(limit) ||
		bytes.IndexByte(rest[:end], '\r') >= 0 || bytes.IndexByte(rest[:end], '\n') >= 0 { // the decoder would skip line breaks
		r.fail("want base64 of at most %d bytes", limit)
		return nil
	}
	out, err := strictBase64.AppendDecode(make([]byte, 0, base64.StdEncoding.DecodedLen(end)), rest[:end])
	if err != nil || len(out) > limit {
		r.fail("want strict standard base64 of at most %d bytes", limit)
		return nil
	}
	r.pos += end + 1
	return out
}

// list reads an array of 1 to limit elements, calling item to read each.
func (r *jsonReader) list(limit int, item func(i int)) {
	r.lit("[")
	for i := 0; r.err == nil; i++ {
		if i == limit {
			r.fail("list too long, the limit is %d", limit)
			return
		}
		item(i)
		if !r.opt(",") {
			break
		}
	}
	r.lit("]")
}

// dict reads a JSON object of 1 to limit members, calling value to read each member's value. The keys must be in
// ascending order and at most maxKey bytes long.
func (r *jsonReader) dict(limit, maxKey int, value func(key string)) {
	r.lit("{")
	last := ""
	for i := 0; r.err == nil; i++ {
		key := r.str(maxKey)
		switch {
		case i == limit:
			r.fail("map too long, the limit is %d", limit)
		case i > 0 && key <= last:
			r.fail("map keys are not in ascending order")
		}
		r.lit(":")
		value(key)
		last = key
		if !r.opt(",") {
			break
		}
	}
	r.lit("}")
}

// any validates and skips one JSON value of at most depth levels, because log entries of unknown types must be
// well-formed too. Object members may come in any order, but not twice.
func (r *jsonReader) any(depth int) {
	rest := r.rest()
	if depth == 0 || len(rest) == 0 {
		r.fail("want a value, nested less deeply")
		return
	}
	switch rest[0] {
	case '{':
		r.lit("{")
		if r.opt("}") {
			return
		}
		r.members(depth, map[string]bool{})
	case '[':
		if !r.opt("[]") {
			r.list(MaxLeaf, func(int) { r.any(depth - 1) })
		}
	case '"':
		r.str(MaxLeaf)
	default:
		if !r.opt("true") && !r.opt("false") && !r.opt("null") {
			r.num(maxSafeInteger)
		}
	}
}

// members skips the rest of a JSON object after '{' or ','. It requires at least one member, and rejects the keys in
// seen as duplicates. depth is the number of nesting levels allowed, including this object.
func (r *jsonReader) members(depth int, seen map[string]bool) {
	for r.err == nil {
		key := r.str(MaxLeaf)
		if seen[key] {
			r.fail("member appears twice")
		}
		seen[key] = true
		r.lit(":")
		r.any(depth - 1)
		if !r.opt(",") {
			break
		}
	}
	r.lit("}")
}
