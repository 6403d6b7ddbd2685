package keypair

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"slices"
	"testing"
)

// issue returns a certificate and its key as PEM. Only the names link it to its issuer.
func issue(t testing.TB, subject, issuer string) (cert, key []byte) {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	named := func(name string) *x509.Certificate { return &x509.Certificate{Subject: pkix.Name{CommonName: name}} }
	cert, certErr := x509.CreateCertificate(rand.Reader, named(subject), named(issuer), public, private)
	key, keyErr := x509.MarshalPKCS8PrivateKey(private)
	if err := errors.Join(err, certErr, keyErr); err != nil {
		t.Fatal(err)
	}
	return encode(&x509.Certificate{Raw: cert}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
}

func TestLeafFirst(t *testing.T) {
	t.Parallel()
	root, _ := issue(t, "root", "root")
	middle, _ := issue(t, "middle", "root")
	leaf, key := issue(t, "leaf", "middle")
	ordered := slices.Concat(leaf, middle, root)
	for name, c := range map[string]struct{ chain, want []byte }{
		"ordered":        {ordered, ordered},
		"reversed":       {slices.Concat(root, middle, leaf), ordered},
		"with the key":   {slices.Concat(root, key, leaf, middle), ordered},
		"missing issuer": {slices.Concat(root, leaf), slices.Concat(leaf, root)},
		"missing leaf":   {slices.Concat(root, middle), slices.Concat(root, middle)},
	} {
		if got := LeafFirst(c.chain, key); !bytes.Equal(got, c.want) {
			t.Errorf("%s: got\n%swant\n%s", name, got, c.want)
		}
	}
}

func FuzzLeafFirst(f *testing.F) {
	root, _ := issue(f, "root", "root")
	leaf, key := issue(f, "leaf", "root")
	f.Add(slices.Concat(root, leaf), key)
	f.Fuzz(func(t *testing.T, chain, key []byte) {
		if got, want := len(parseCertificates(LeafFirst(chain, key))), len(parseCertificates(chain)); got != want {
			t.Errorf("%d of %d certificates are left", got, want)
		}
	})
}
