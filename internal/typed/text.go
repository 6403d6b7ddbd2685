package typed

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	textunicode "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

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

// Saved decodes a text file with [Decode]. It removes trailing spaces from lines, and blank space around the text. It
// returns nil for a blank file.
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

// Decode returns a text file as UTF-8 with \n line endings. It accepts UTF-8, with or without a byte order mark, and
// UTF-16 with one. For anything else it returns [ErrNotText], to which the caller adds the file's name.
func Decode(b []byte) (string, error) {
	decoded, _, err := transform.Bytes(textunicode.BOMOverride(transform.Nop), b)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrNotText, err)
	}
	text := strings.ReplaceAll(strings.ReplaceAll(string(decoded), "\r\n", "\n"), "\r", "\n")

	// UTF-16 without a byte order mark has zero bytes. RuneError matches invalid UTF-8, and also the replacement
	// character that the decoder writes for broken UTF-16.
	at := strings.IndexByte(text, 0)
	if at < 0 && !utf8.Valid(b) {
		at = strings.IndexRune(text, utf8.RuneError)
	}
	if at >= 0 {
		line := strings.Count(text[:at], "\n") + 1
		return "", fmt.Errorf("%w: line %d is not in UTF-8; save the file as UTF-8", ErrNotText, line)
	}
	if m := filetype.Detect(decoded); m == filetype.LFSPointer || m == filetype.WebPage || m == filetype.RichText {
		return "", filetype.Explain(decoded, ErrNotText)
	}
	return text, nil
}
