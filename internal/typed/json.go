package typed

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// CurlyQuotes are the characters that word processors and chat programs put in place of a straight double quote.
const CurlyQuotes = "“”„‟"

// CompactJSON removes the white space between the tokens of text, so that a signed file that an editor has indented
// gets its bytes back. Its errors are those of [CheckJSON].
func CompactJSON(text []byte) ([]byte, error) {
	var compact bytes.Buffer
	if err := json.Compact(&compact, text); err != nil {
		return nil, CheckJSON(text)
	}
	return compact.Bytes(), nil
}

// CheckJSON returns an error unless text is one JSON value. The error names the line, and a quote that is at fault.
func CheckJSON(text []byte) error {
	err := json.Unmarshal(text, new(json.RawMessage))
	syntax, ok := errors.AsType[*json.SyntaxError](err)
	if !ok || syntax.Offset < 1 {
		return err
	}
	// The offset is after the first byte of the unexpected character in Go 1.26, and after its last byte in Go 1.27.
	_, size := utf8.DecodeLastRune(text[:syntax.Offset])
	start := int(syntax.Offset) - size
	before, after := text[:start], text[start:]
	number := bytes.Count(before, []byte("\n")) + 1
	line, _, _ := bytes.Cut(text[bytes.LastIndexByte(before, '\n')+1:], []byte("\n"))
	quotes := bytes.Count(line, []byte(`"`)) - bytes.Count(line, []byte(`\"`))
	unexpected, _ := utf8.DecodeRune(after)
	lacksQuote := quotes%2 == 1 || unicode.IsLetter(unexpected) || strings.ContainsRune("'"+CurlyQuotes, unexpected)
	switch {
	case lacksQuote && bytes.ContainsAny(line, CurlyQuotes):
		return fmt.Errorf(`line %d has a curly quote, but JSON needs straight ones (")`, number)
	case lacksQuote:
		return fmt.Errorf(`line %d: %w; a quote (") may be missing`, number, err)
	}
	return fmt.Errorf("line %d: %w", number, err)
}
