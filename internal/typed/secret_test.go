package typed

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"strings"
	"testing"
)

func TestPEM(t *testing.T) {
	t.Parallel()
	b := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte(strings.Repeat("certificate ", 20))})
	clean := string(b) + string(b)
	for name, given := range map[string]string{
		"as it is":     clean,
		"CRLF":         strings.ReplaceAll(clean, "\n", "\r\n"),
		"indented":     "    " + strings.ReplaceAll(clean, "\n", "\n    "),
		`\n for lines`: strings.ReplaceAll(clean, "\n", `\n`),
		"one line":     strings.ReplaceAll(clean, "\n", " "),
		"text before":  "subject=CN = x\n\n" + clean,
	} {
		rest, err := PEM([]byte(given))
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		for range 2 {
			var block *pem.Block
			if block, rest = pem.Decode(rest); block == nil || string(pem.EncodeToMemory(block)) != string(b) {
				t.Fatalf("%s: %v", name, block)
			}
		}
	}
	for _, text := range []string{
		"-----BEGIN ENCRYPTED PRIVATE KEY-----\nMII=\n-----END ENCRYPTED PRIVATE KEY-----\n",
		"-----BEGIN RSA PRIVATE KEY-----\r\nProc-Type: 4,ENCRYPTED\r\n",
	} {
		if _, err := PEM([]byte(text)); !errors.Is(err, ErrEncrypted) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// Binary certificates and keys get a conversion hint, because saving them as text would corrupt them.
func TestBinarySecrets(t *testing.T) {
	t.Parallel()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	for want, b := range map[string][]byte{
		"openssl x509 -inform der": cert, "openssl pkey -inform der": private, "openssl pkcs12": append([]byte("\x30\x82\x09\x5e\x02\x01\x03"), make([]byte, 99)...),
	} {
		if _, err := PEM(b); !errors.Is(err, ErrNotText) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestToken(t *testing.T) {
	t.Parallel()
	for _, given := range []string{
		"s3cret", "s3cret\r\n", "\n s3cret \n", `"s3cret"`, "'s3cret'", "“s3cret”", "Bearer s3cret\n", "bearer  s3cret",
		"Authorization: Bearer s3cret", `"Bearer s3cret"`, `Bearer "s3cret"`, "\ufeffs3cret",
	} {
		if got, err := Token([]byte(given)); err != nil || got != "s3cret" {
			t.Errorf("%q: %q, %v", given, got, err)
		}
	}
	for given, want := range map[string]string{"": "no token", "Bearer \n": "no token", "a\nb\n": "one line"} {
		if got, err := Token([]byte(given)); !errors.Is(err, ErrNotText) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %q, %v", given, got, err)
		}
	}
}

func FuzzSecrets(f *testing.F) {
	for _, seed := range []string{"", "Bearer x", `"`, "-----BEGIN A----- QQ== -----END A-----", `\n`, "0\\n", "\x1f\u3030", "0\u3030\u303000000"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if token, err := Token(b); err == nil && (token == "" || strings.ContainsAny(token, "\r\n")) {
			t.Errorf("%q has the token %q", b, token)
		}
		if text, err := PEM(b); err == nil {
			if again, err := PEM(text); err != nil || string(again) != string(text) {
				t.Errorf("%q became %q, and that %q, %v", b, text, again, err)
			}
		}
	})
}
