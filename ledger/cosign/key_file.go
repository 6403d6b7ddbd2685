package cosign

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// pemBlockRegexp matches a PEM block, but not OpenPGP armor. The block may be indented, as in YAML, or on a single
// line, as in JSON and environment variables.
var pemBlockRegexp = lazyregexp.New(`(?s)-----BEGIN (?:[A-OQ-Z0-9]|P[A-FH-Z])[A-Z0-9 ]*-----.*?(?:-----END [A-Z0-9 ]+-----|\z)`)

// ReadKeys returns the distinct PEM public keys in b, and the text that remains once the PEM blocks are removed.
func ReadKeys(b []byte) (keys []*Key, rest []byte, err error) {
	blocks := pemBlockRegexp().FindAll(b, -1)
	for i, text := range blocks {
		k, err := ReadKey(normalizePEM(text))
		if err != nil {
			return nil, nil, fmt.Errorf("key %d of %d in the file: %w", i+1, len(blocks), err)
		}
		if !slices.ContainsFunc(keys, func(other *Key) bool { return bytes.Equal(other.der, k.der) }) {
			keys = append(keys, k)
		}
	}
	return keys, pemBlockRegexp().ReplaceAll(b, nil), nil
}

var pemBoundaryRegexp = lazyregexp.New(`-----[A-Z0-9 ]+-----`)

// normalizePEM removes indentation from a PEM block and restores its line breaks, so that pem.Decode accepts it.
func normalizePEM(b []byte) []byte {
	s := pemBoundaryRegexp().ReplaceAllString(strings.ReplaceAll(string(b), `\n`, "\n"), "\n$0\n")
	var lines []string
	for line := range strings.Lines(s) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return []byte(strings.Join(lines, "\n") + "\n")
}

// pkix converts the contents of a PEM block of the given kind (PKIX or PKCS #1) to PKIX DER.
func pkix(kind string, der []byte) ([]byte, error) {
	switch kind {
	case publicKeyType:
		return der, nil
	case "RSA PUBLIC KEY":
		k, err := x509.ParsePKCS1PublicKey(der)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrNoKey, err)
		}
		return x509.MarshalPKIXPublicKey(k)
	}
	return nil, fmt.Errorf("%w: it is a %s", ErrNoKey, kind)
}
