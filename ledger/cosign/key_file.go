package cosign

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// pemBlockRegexp is PEM that is not OpenPGP's armor, also where its lines are indented, as in a policy in YAML,
// or are one, as in JSON and in variables.
var pemBlockRegexp = lazyregexp.New(`(?s)-----BEGIN (?:[A-OQ-Z0-9]|P[A-FH-Z])[A-Z0-9 ]*-----.*?(?:-----END [A-Z0-9 ]+-----|\z)`)

// ReadKeys reads the keys of a file, the old one and the new one for example, and gives what else is
// in it.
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

// normalizePEM writes a block as strict readers want it.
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

// pkix is a key in the form in which it is kept, whichever way openssl wrote it.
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
