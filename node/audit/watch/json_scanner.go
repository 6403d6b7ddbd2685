package watch

import (
	"bytes"
	"errors"
	"hash/maphash"
	"io"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const (
	scanBuffer = 32 << 10
	maxDepth   = 64 // maximum nesting depth of JSON objects and arrays
	maxNumber  = 32 // maximum length in bytes of a JSON number or literal
)

var (
	errMalformed = errors.New("malformed JSON from the Engine")
	errTooLong   = errors.New("this document is too long")
)

// scanner is a streaming JSON parser that keeps only the requested values, so that labels of many MiB pass through a
// 32 KiB buffer. It returns errMalformed, errTooLong, or the reader's errors.
type scanner struct {
	r        io.Reader
	buf      []byte
	pos, end int
	left     int64 // bytes that may still be read before the JSON document is too long
	depth    int
	lines    bool // documents are newline-delimited
}

func newScanner(r io.Reader, limit int64) *scanner {
	return &scanner{r: r, buf: make([]byte, scanBuffer), left: limit}
}

// fill refills the buffer if it is empty.
func (s *scanner) fill() error {
	if s.pos < s.end {
		return nil
	}
	for range 100 {
		n, err := s.r.Read(s.buf)
		if n > 0 {
			s.pos, s.end = 0, n
			return nil
		}
		if err != nil {
			return err
		}
	}
	return io.ErrNoProgress
}

// peek returns the next byte without consuming it.
func (s *scanner) peek() (byte, error) {
	if err := s.fill(); err != nil {
		return 0, err
	}
	if s.left <= 0 {
		return 0, errTooLong
	}
	return s.buf[s.pos], nil
}

func (s *scanner) skip(n int) {
	s.pos += n
	s.left -= int64(n)
}

// next skips white space, and returns the next byte without consuming it.
func (s *scanner) next() (byte, error) {
	for {
		c, err := s.peek()
		if err != nil {
			return 0, err
		}
		switch c {
		case ' ', '\t', '\r':
		case '\n':
			if s.lines {
				return 0, errMalformed
			}
		default:
			return c, nil
		}
		s.skip(1)
	}
}

// expect consumes the next non-space byte, which must be want.
func (s *scanner) expect(want byte) error {
	c, err := s.next()
	if err == nil && c != want {
		err = errMalformed
	}
	if err == nil {
		s.skip(1)
	}
	return err
}

// members calls each for every member of the JSON object or array whose brackets are open and end. It treats null as
// empty. each must consume the member's value. key is nil for arrays, and valid only until the value is read.
func (s *scanner) members(open, end byte, each func(key []byte) error) error {
	c, err := s.next()
	if err != nil {
		return err
	}
	if c == 'n' {
		return s.skipValue()
	}
	if c != open || s.depth >= maxDepth {
		return errMalformed
	}
	s.skip(1)
	s.depth++
	defer func() { s.depth-- }()
	var room [64]byte
	for first := true; ; first = false {
		if c, err = s.next(); err != nil {
			return err
		}
		if c == end && first {
			s.skip(1)
			return nil
		}
		var key []byte
		if open == '{' {
			if key, err = s.text(room[:0], len(room), nil); err != nil {
				return err
			}
			if err := s.expect(':'); err != nil {
				return err
			}
		}
		if err := each(key); err != nil {
			return err
		}
		if c, err = s.next(); err != nil {
			return err
		}
		if c != end && c != ',' {
			return errMalformed
		}
		s.skip(1)
		if c == end {
			return nil
		}
	}
}

func (s *scanner) object(each func(key []byte) error) error { return s.members('{', '}', each) }

func (s *scanner) list(each func() error) error {
	return s.members('[', ']', func([]byte) error { return each() })
}

// skipValue skips a JSON value of any type.
func (s *scanner) skipValue() error {
	c, err := s.next()
	if err != nil {
		return err
	}
	switch c {
	case '"':
		_, err = s.text(nil, 0, nil)
	case '{':
		err = s.object(func([]byte) error { return s.skipValue() })
	case '[':
		err = s.list(s.skipValue)
	default:
		var room [maxNumber]byte
		_, err = s.literal(room[:0])
	}
	return err
}

// literal reads a JSON number, true, false or null, and returns dst with its text appended.
func (s *scanner) literal(dst []byte) ([]byte, error) {
	if _, err := s.next(); err != nil {
		return nil, err
	}
	for {
		c, err := s.peek()
		if errors.Is(err, io.EOF) && len(dst) > 0 {
			return dst, nil
		}
		if err != nil {
			return nil, err
		}
		if c != '-' && c != '+' && c != '.' && (c < '0' || c > '9') && (c|0x20 < 'a' || c|0x20 > 'z') {
			break
		}
		if len(dst) >= maxNumber {
			return nil, errMalformed
		}
		dst = append(dst, c)
		s.skip(1)
	}
	if len(dst) == 0 {
		return nil, errMalformed
	}
	return dst, nil
}

// number reads an integer. Any other value is skipped and returns 0.
func (s *scanner) number() (int64, error) {
	c, err := s.next()
	if err != nil {
		return 0, err
	}
	if c == '"' || c == '{' || c == '[' {
		return 0, s.skipValue()
	}
	var room [maxNumber]byte
	w, err := s.literal(room[:0])
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseInt(string(w), 10, 64)
	if err != nil {
		return 0, nil
	}
	return n, nil
}

// boolean reads a boolean. Any other value is skipped and returns false.
func (s *scanner) boolean() (bool, error) {
	c, err := s.next()
	if err != nil || c != 't' {
		if err == nil {
			err = s.skipValue()
		}
		return false, err
	}
	var room [maxNumber]byte
	w, err := s.literal(room[:0])
	return string(w) == "true", err
}

// stringValue reads a string, truncated to limit bytes of valid UTF-8. Any other value is skipped and returns "".
func (s *scanner) stringValue(limit int) (string, error) {
	c, err := s.next()
	if err != nil {
		return "", err
	}
	if c != '"' {
		return "", s.skipValue()
	}
	var room [128]byte
	b, err := s.text(room[:0], limit, nil)
	if err != nil {
		return "", err
	}
	return clean(string(b), limit), nil
}

// clean replaces invalid UTF-8 in text, and truncates it to limit bytes at a rune boundary.
func clean(text string, limit int) string {
	text = strings.ToValidUTF8(text, "\uFFFD")
	if len(text) <= limit {
		return text
	}
	for limit > 0 && !utf8.RuneStart(text[limit]) {
		limit--
	}
	return text[:limit]
}

// text reads a string and appends it to dst, up to a total of limit bytes. If sum is not nil, it receives the whole
// string.
func (s *scanner) text(dst []byte, limit int, sum *maphash.Hash) ([]byte, error) {
	if err := s.expect('"'); err != nil {
		return nil, err
	}
	take := func(b []byte) {
		if sum != nil {
			_, _ = sum.Write(b)
		}
		if room := limit - len(dst); room > 0 {
			dst = append(dst, b[:min(room, len(b))]...)
		}
	}
	for {
		if _, err := s.peek(); err != nil {
			return nil, err
		}
		rest := s.buf[s.pos:s.end]
		if int64(len(rest)) > s.left {
			rest = rest[:s.left]
		}
		n := plainPrefixLen(rest)
		take(rest[:n])
		s.skip(n)
		if n == len(rest) {
			continue
		}
		switch rest[n] {
		case '"':
			s.skip(1)
			return dst, nil
		case '\\':
			s.skip(1)
			var room [utf8.UTFMax * 2]byte
			b, err := s.escape(room[:0])
			if err != nil {
				return nil, err
			}
			take(b)
		default: // a control character, such as the end of the line
			return nil, errMalformed
		}
	}
}

// plainPrefixLen counts the bytes up to a quotation mark, a backslash or a control character.
func plainPrefixLen(b []byte) int {
	for i, c := range b {
		if c == '"' || c == '\\' || c < ' ' {
			return i
		}
	}
	return len(b)
}

// escape decodes the JSON escape sequence after a backslash, and appends the result to dst.
func (s *scanner) escape(dst []byte) ([]byte, error) {
	c, err := s.peek()
	if err != nil {
		return nil, err
	}
	if c < ' ' {
		return nil, errMalformed
	}
	s.skip(1)
	if c != 'u' {
		i := strings.IndexByte(`"\/bfnrt`, c)
		if i < 0 {
			return nil, errMalformed
		}
		return append(dst, "\"\\/\b\f\n\r\t"[i]), nil
	}
	r, err := s.hex()
	if err != nil || !utf16.IsSurrogate(r) {
		return utf8.AppendRune(dst, r), err
	}
	// Surrogates are rare, since Engines write raw UTF-8. An unpaired one becomes U+FFFD.
	if c, err = s.peek(); err != nil || c != '\\' {
		return utf8.AppendRune(dst, utf8.RuneError), err
	}
	s.skip(1)
	if c, err = s.peek(); err != nil || c != 'u' {
		if err != nil {
			return nil, err
		}
		return s.escape(utf8.AppendRune(dst, utf8.RuneError))
	}
	s.skip(1)
	low, err := s.hex()
	return utf8.AppendRune(dst, utf16.DecodeRune(r, low)), err
}

func (s *scanner) hex() (r rune, err error) {
	for range 4 {
		c, err := s.peek()
		if err != nil {
			return 0, err
		}
		v, err := strconv.ParseUint(string(c), 16, 8)
		if err != nil {
			return 0, errMalformed
		}
		s.skip(1)
		r = r<<4 | rune(v)
	}
	return r, nil
}

// skipLine skips the rest of the line, however long it is.
func (s *scanner) skipLine() error {
	for {
		if err := s.fill(); err != nil {
			return err
		}
		rest := s.buf[s.pos:s.end]
		if i := bytes.IndexByte(rest, '\n'); i >= 0 {
			s.pos += i + 1
			return nil
		}
		s.pos = s.end
	}
}
