package typed

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// ErrEncrypted means that a private key is protected by a passphrase.
var ErrEncrypted = errors.New("the key is encrypted with a passphrase")

// pemBoundaryRegexp matches a PEM BEGIN or END marker, even if pasting removed the line breaks around it.
var pemBoundaryRegexp = lazyregexp.New(`[ \n]*(-----(BEGIN|END) [A-Z0-9 ]+-----)[ \n]*`)

// PEM normalizes PEM data for strict parsers. The input may be indented, as in YAML, or on one line, as in JSON and
// environment variables. It returns ErrEncrypted for a key with a passphrase.
func PEM(b []byte) ([]byte, error) {
	if why := binaryFormatHint(b); why != "" {
		return nil, fmt.Errorf("%w: %s", ErrNotText, why)
	}
	text, err := Saved(b)
	if err != nil {
		return nil, err
	}
	if bytes.Contains(text, []byte("BEGIN ENCRYPTED PRIVATE KEY")) || bytes.Contains(text, []byte("Proc-Type: 4,ENCRYPTED")) {
		return nil, ErrEncrypted
	}
	s := strings.ReplaceAll(string(text), `\n`, "\n")
	lines := strings.Split(pemBoundaryRegexp().ReplaceAllString(s, "\n$1\n"), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimFunc(line, isBlank)
	}
	if s = strings.Trim(strings.Join(lines, "\n"), "\n"); s == "" {
		return nil, nil
	}
	return []byte(s + "\n"), nil
}

// binaryFormatHint returns instructions for converting b to PEM if it looks like DER or PKCS #12, and otherwise "".
func binaryFormatHint(b []byte) string {
	if len(b) < 8 || b[0] != 0x30 || b[1] < 0x81 || b[1] > 0x84 { // a long ASN.1 SEQUENCE header, which is invalid UTF-8
		return ""
	}
	if _, err := x509.ParseCertificate(b); err == nil {
		return "it is DER: openssl x509 -inform der -in FILE -out FILE.pem writes it as PEM"
	}
	if at := 2 + int(b[1]&0x7f); at+3 < len(b) && string(b[at:at+3]) == "\x02\x01\x03" {
		return "it is PKCS #12: openssl pkcs12 -in FILE -nodes -out FILE.pem writes its certificate and key as PEM"
	}
	return "it is DER: openssl pkey -inform der -in FILE -out FILE.pem writes a key as PEM"
}

// ReadPEM reads a file and normalizes it with [PEM].
func ReadPEM(name string) ([]byte, error) { return readSecret(name, PEM) }

// ReadToken reads a bearer token from a file. See [Token].
func ReadToken(name string) (string, error) { return readSecret(name, Token) }

// maxSecret bounds a file with keys, certificates or a token, in bytes.
const maxSecret = 1 << 20

func readSecret[T any](name string, read func([]byte) (T, error)) (out T, err error) {
	f, err := os.Open(name)
	if err != nil {
		return out, err
	}
	defer f.Close()
	b, err := ReadRaw(f, maxSecret)
	if err == nil {
		out, err = read(b)
	}
	if err != nil {
		return out, fmt.Errorf("%s: %w", name, err)
	}
	return out, nil
}

// Token extracts a bearer token from a one-line file. It strips quotes and an "Authorization: Bearer" prefix.
func Token(b []byte) (string, error) {
	text, err := Saved(b)
	if err != nil {
		return "", err
	}
	s, _ := trimQuotes(strings.TrimSpace(string(text)))
	for _, before := range []string{"authorization:", "bearer "} {
		if len(s) >= len(before) && strings.EqualFold(s[:len(before)], before) {
			s, _ = trimQuotes(strings.TrimSpace(s[len(before):]))
		}
	}
	switch {
	case s == "" || strings.EqualFold(s, "bearer"):
		return "", fmt.Errorf("%w: it contains no token", ErrNotText)
	case strings.Contains(s, "\n"):
		return "", fmt.Errorf("%w: it must contain only the token, in one line", ErrNotText)
	}
	return s, nil
}
