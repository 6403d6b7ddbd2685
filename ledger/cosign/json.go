package cosign

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

const maxNesting = 32

// unmarshal is json.Unmarshal, but rejects duplicate object keys (ignoring case), because parsers disagree about which
// duplicate wins.
func unmarshal(b []byte, v any) error {
	if !utf8.Valid(b) {
		return fmt.Errorf("%w: not UTF-8", ErrUnreadable)
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	if err := checkValue(d, 0); err != nil {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	if _, err := d.Token(); err != io.EOF {
		return fmt.Errorf("%w: more data follows it", ErrUnreadable)
	}
	if err := json.Unmarshal(b, v); err != nil {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	return nil
}

func checkValue(d *json.Decoder, depth int) error {
	t, err := d.Token()
	if err != nil {
		return err
	}
	open, ok := t.(json.Delim)
	if !ok {
		return nil
	}
	if depth++; depth > maxNesting {
		return fmt.Errorf("nested deeper than %d", maxNesting)
	}
	seen := map[string]bool{}
	for d.More() {
		if open == '{' {
			t, err := d.Token()
			if err != nil {
				return err
			}
			key, _ := t.(string) // object keys are always strings
			if key = strings.ToLower(key); seen[key] {
				return fmt.Errorf("%.60q appears twice", key)
			}
			seen[key] = true
		}
		if err := checkValue(d, depth); err != nil {
			return err
		}
	}
	_, err = d.Token()
	return err
}

func readSignature(s string) ([]byte, error) {
	if len(s) > maxSignature {
		return nil, fmt.Errorf("%w: its signature has %d characters", ErrUnreadable, len(s))
	}
	return decodeBase64(s)
}

func decodeBase64(s string) ([]byte, error) {
	b, err := base64.StdEncoding.DecodeString(s)
	if err != nil || len(b) == 0 {
		return nil, fmt.Errorf("%w: it is not valid base64", ErrUnreadable)
	}
	return b, nil
}
