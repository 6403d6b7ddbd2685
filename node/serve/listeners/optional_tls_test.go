package listeners

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestOptionalTLS(t *testing.T) {
	t.Parallel()
	keyFile, publicFile := filepath.Join(t.TempDir(), "registry.key"), filepath.Join(t.TempDir(), "ca.crt")
	if _, err := LoadOrCreateCertificate(keyFile, publicFile); err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	if public, err := os.ReadFile(publicFile); err != nil || !roots.AppendCertsFromPEM(public) {
		t.Fatalf("no certificate in %s: %v", publicFile, err)
	}
	if _, err := tls.LoadX509KeyPair(publicFile, publicFile); err == nil {
		t.Error("the public file contains the key")
	}
	cert, err := LoadOrCreateCertificate(keyFile, publicFile) // clients still trust the node after a restart
	if err != nil {
		t.Fatal(err)
	}

	padding := strings.Repeat(".", 300_000) // several batches of TLS records
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := fmt.Sprint(r.Method, " ", r.Proto, " ", r.TLS != nil, padding)
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(body))
	}))
	server.Listener = OptionalTLS(server.Listener, cert)
	server.Start()
	defer server.Close()
	addr := server.Listener.Addr().String()
	silent, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()

	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}
	defer transport.CloseIdleConnections()
	for scheme, want := range map[string]string{"http": "GET HTTP/1.1 false", "https": "GET HTTP/1.1 true"} {
		res, err := (&http.Client{Transport: transport}).Get(scheme + "://" + addr)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(res.Body)
		res.Body.Close()
		if err != nil || string(got) != want+padding {
			t.Errorf("%s: got %.30q, %v; want %q", scheme, got, err, want)
		}
	}
}
