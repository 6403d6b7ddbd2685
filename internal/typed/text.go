package typed

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/filetype"
)

// ErrNotText means that the input is not the expected plain text, or is too long.
var ErrNotText = errors.New("this is not plain text, as it should be")

// ReadFile reads a text file and normalizes it with [Saved]. It fails as soon as it has read more than limit bytes.
func ReadFile(name string, limit int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := Read(f, limit)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// Read reads text from r and normalizes its encoding and white space with [Saved]. It fails if r has more than limit
// bytes.
func Read(r io.Reader, limit int64) ([]byte, error) {
	b, err := ReadRaw(r, limit)
	if err != nil {
		return nil, err
	}
	return Saved(b)
}

// ReadRaw reads all of r without normalizing it, and fails if there are more than limit bytes.
func ReadRaw(r io.Reader, limit int64) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(b)) > limit {
		err = filetype.Explain(b, fmt.Errorf("%w: it has more than %d bytes", ErrNotText, limit))
	}
	return b, err
}

// Saved normalizes a text file's contents to UTF-8 with \n line endings. It removes trailing spaces from lines, and
// blank space around the text. It returns nil for a blank file.
func Saved(b []byte) ([]byte, error) {
	s, err := Decode(b)
	if err != nil {
		return nil, err
	}
	lines := strings.Split(s, "\n")
	for i, line := range lines {
		lines[i] = strings.TrimRightFunc(line, isBlank)
	}
	if s = strings.TrimFunc(strings.Join(lines, "\n"), isBlank); s == "" {
		return nil, nil
	}
	return []byte(s + "\n"), nil
}

// isBlank reports whether r is white space or an invisible zero-width character.
func isBlank(r rune) bool {
	return unicode.IsSpace(r) || r == '\ufeff' || (r >= '\u200b' && r <= '\u200f') || r == '\u2060'
}

// Decode converts UTF-8 or UTF-16 text, with or without a byte order mark, to UTF-8 with \n line endings. Invalid
// UTF-8 is tolerated only in # comments, which no program interprets.
func Decode(b []byte) (string, error) { return decode(b, commentStart) }

// Document converts UTF-8 or UTF-16 text to UTF-8 with \n line endings. Unlike [Decode], it rejects invalid UTF-8 even
// after a #. Use it for formats such as Markdown, where # starts no comment.
func Document(b []byte) (string, error) {
	return decode(b, func(line string) int { return len(line) })
}

func decode(b []byte, commentOf func(line string) int) (string, error) {
	s, err := decodeUTF16(b)
	if err != nil {
		return "", err
	}
	s = strings.TrimSuffix(strings.TrimPrefix(s, "\ufeff"), "\x1a") // DOS end-of-file marker
	if strings.ContainsRune(s, '\r') {
		s = normalizeNewlines(s)
	}
	head := []byte(s[:min(len(s), filetype.HeadSize)])
	if m := filetype.Detect(head); m == filetype.LFSPointer || m == filetype.WebPage {
		return "", filetype.Explain(head, ErrNotText)
	}
	for _, k := range nonTextFormats {
		begin := s[:min(len(s), len(k.begins))]
		if begin == k.begins || (utf8.ValidString(begin) && strings.EqualFold(begin, k.begins)) { // EqualFold equates all invalid bytes
			return "", fmt.Errorf("%w: it is %s; save it as plain text", ErrNotText, k.is)
		}
	}
	if utf8.ValidString(s) && !strings.Contains(s, "\x00") {
		return s, nil
	}
	lines := strings.Split(s, "\n")
	for i, line := range lines {
		if strings.Contains(line, "\x00") {
			return "", fmt.Errorf("%w: line %d has bytes that are not text; save it as UTF-8", ErrNotText, i+1)
		}
		if at := commentOf(line); utf8.ValidString(line[:at]) {
			lines[i] = line[:at] + strings.ToValidUTF8(line[at:], "\ufffd")
			continue
		}
		return "", fmt.Errorf("%w: line %d is not in UTF-8; save the file as UTF-8", ErrNotText, i+1)
	}
	return strings.Join(lines, "\n"), nil
}

// nonTextFormats lists the magic prefixes of formats that users may save by mistake instead of plain text.
var nonTextFormats = []struct{ begins, is string }{
	{`{\rtf`, "an RTF document"}, {"PK\x03\x04", "a document or archive"}, {"%PDF-", "a PDF document"},
	{"\xd0\xcf\x11\xe0", "a Word document"}, {"\x1f\x8b", "compressed"},
}

// normalizeNewlines converts \r\n, a lone \r, and the doubly converted \r\r\n to \n.
func normalizeNewlines(s string) string {
	var out strings.Builder
	out.Grow(len(s))
	for {
		at := strings.IndexByte(s, '\r')
		if at < 0 {
			out.WriteString(s)
			return out.String()
		}
		out.WriteString(s[:at])
		rest := strings.TrimLeft(s[at:], "\r")
		if after, ok := strings.CutPrefix(rest, "\n"); ok {
			out.WriteByte('\n')
			s = after
			continue
		}
		out.WriteString(strings.Repeat("\n", len(s)-at-len(rest)))
		s = rest
	}
}

// commentStart returns the index of the first unquoted # that starts the line or follows white space, or len(line).
func commentStart(line string) int {
	var quote byte
	for i := range len(line) {
		switch c := line[i]; {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case c == '#' && (i == 0 || line[i-1] == ' ' || line[i-1] == '\t'):
			return i
		}
	}
	return len(line)
}

// decodeUTF16 converts b to UTF-8 if it is UTF-16, and otherwise returns it unchanged.
func decodeUTF16(b []byte) (string, error) {
	order := utf16ByteOrder(b)
	if order == nil {
		return string(b), nil
	}
	if len(b)%2 != 0 {
		return "", fmt.Errorf("%w: it is in UTF-16 with a part in another encoding; save it as UTF-8", ErrNotText)
	}
	units := make([]uint16, len(b)/2)
	for i := range units {
		units[i] = order.Uint16(b[2*i:])
	}
	return string(utf16.Decode(units)), nil
}

// utf16ByteOrder returns b's UTF-16 byte order, or nil if b is not UTF-16. Without a byte order mark, it relies on the
// zero bytes of mostly ASCII text.
func utf16ByteOrder(b []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(b, []byte{0xff, 0xfe}):
		return binary.LittleEndian
	case bytes.HasPrefix(b, []byte{0xfe, 0xff}):
		return binary.BigEndian
	}
	var zeros [2]int
	begin := b[:min(len(b), 1024)]
	for i, c := range begin {
		if c == 0 {
			zeros[i%2]++
		}
	}
	switch most := len(begin) / 4; {
	case zeros[1] > most && zeros[0] == 0:
		return binary.LittleEndian
	case zeros[0] > most && zeros[1] == 0:
		return binary.BigEndian
	}
	return nil
}
