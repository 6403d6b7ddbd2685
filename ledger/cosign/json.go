package cosign

import (
	"encoding/base64"
	"fmt"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/strictjson"
)

// unmarshal decodes JSON in UTF-8 that no two parsers can read differently.
func unmarshal(b []byte, v any) error {
	if !utf8.Valid(b) {
		return fmt.Errorf("%w: not UTF-8", ErrUnreadable)
	}
	if err := strictjson.Unmarshal(b, v); err != nil {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	return nil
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
