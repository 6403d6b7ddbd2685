package probe

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

func newNode(t testing.TB) (url string, ca []byte) {
	s := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(s.Close)
	return s.URL, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
}

func TestRegistryVerifies(t *testing.T) {
	t.Parallel()
	url, ca := newNode(t)
	if err := Registry(t.Context(), url, ca); err != nil {
		t.Error(err)
	}
	if err := Registry(t.Context(), url, []byte("another")); err == nil {
		t.Error("an unknown certificate is accepted")
	}
}

// ReadCA returns only what containerd can load, and never a key.
func FuzzReadCA(f *testing.F) {
	_, ca := newNode(f)
	f.Add(ca[:len(ca)/2])
	f.Add(append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY"}), ca...))
	f.Add(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE"}))
	f.Fuzz(func(t *testing.T, text []byte) {
		path := filepath.Join(t.TempDir(), "ca.crt")
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		ca, err := ReadCA(path)
		if err == nil && (!x509.NewCertPool().AppendCertsFromPEM(ca) || bytes.Contains(ca, []byte("PRIVATE KEY"))) {
			t.Errorf("got %s", ca)
		}
	})
}
