package upstream

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/upstream/machine"
	"github.com/dockchains/dockchain/node/upstream/machine/machinetest"
)

// serveTLS is serve with a certificate that nobody vouches for.
func serveTLS(t *testing.T, h http.HandlerFunc) Ref {
	t.Helper()
	s := httptest.NewUnstartedServer(h)
	s.Config.ErrorLog = quiet()
	s.StartTLS()
	t.Cleanup(s.Close)
	return refOf(t, s)
}

// Loopback registries are tried with TLS first and then with plain HTTP, even if they switch while the node runs.
func TestTLSComesFirst(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := l.Addr().String()
	ref := Ref{Host: addr, Repo: "org/app", Tag: "1.0"}
	c := newClient(t, Config{})
	for i, secure := range []bool{true, false, true, true} {
		if i > 0 {
			if l, err = net.Listen("tcp", addr); err != nil {
				t.Fatal(err)
			}
		}
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if (r.TLS != nil) != secure {
				t.Errorf("asked over TLS: %t", r.TLS != nil)
			}
			giveManifest(w)
		}))
		_ = s.Listener.Close()
		s.Listener, s.Config.ErrorLog = l, quiet()
		if secure {
			s.StartTLS()
		} else {
			s.Start()
		}
		for range 2 {
			if _, _, err := c.Manifest(t.Context(), ref); err != nil {
				t.Errorf("TLS %t: %v", secure, err)
			}
		}
		s.Close()
	}
}

// Certificates are loaded from the directories of docker, podman and containerd.
func TestCertificates(t *testing.T) {
	t.Parallel()
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.TLS.PeerCertificates) == 0 {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	s.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	s.Config.ErrorLog = quiet()
	s.StartTLS()
	defer s.Close()
	pair := s.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]})
	host, dir := s.Listener.Addr().String(), t.TempDir()
	write := func(name string, b []byte) {
		t.Helper()
		path := filepath.Join(dir, host, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, b, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	get := func(own bool) (int, error) {
		t.Helper()
		mine, others, err := tlsConfigs([]string{t.TempDir(), dir}, host, machine.TLS{})
		if err != nil {
			return 0, err
		}
		if !own {
			mine = others
		}
		c := &http.Client{Transport: &http.Transport{TLSClientConfig: mine, DisableKeepAlives: true}}
		res, err := c.Get(s.URL)
		if err != nil {
			return 0, err
		}
		return res.StatusCode, res.Body.Close()
	}
	var unknown *tls.CertificateVerificationError
	if code, err := get(true); !errors.As(err, &unknown) {
		t.Errorf("nobody vouches for it: %d, %v", code, err)
	}
	write("ca.crt", cert)
	if code, err := get(true); err != nil || code != http.StatusForbidden {
		t.Errorf("its authority is known: %d, %v", code, err)
	}
	write("client.cert", cert)
	if _, err := get(true); err == nil || !strings.Contains(err.Error(), "client") {
		t.Errorf("a certificate without its key: %v", err)
	}
	write("client.key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	for own, want := range map[bool]int{true: http.StatusOK, false: http.StatusForbidden} {
		if code, err := get(own); err != nil || code != want {
			t.Errorf("with a certificate of this node, shown to itself: %t: %d, %v", own, code, err)
		}
	}
}

// A running client notices that a CA file no longer holds the registry's CA. A removed file changes nothing.
func TestRewrittenCAFileEndsTrust(t *testing.T) {
	t.Parallel()
	s := httptest.NewTLSServer(nil)
	defer s.Close()
	cert := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
	dir := machinetest.Write(t, t.TempDir(), map[string]string{"example.com/ca.crt": cert})
	c := newClient(t, Config{CertDirs: []string{dir}})
	wantTrust := func(step string, p endpoint, want bool) {
		t.Helper()
		roots := c.hostClient(p).direct.shared.TLSClientConfig.RootCAs
		if _, err := s.Certificate().Verify(x509.VerifyOptions{Roots: roots}); (err == nil) != want {
			t.Errorf("%s: got %v, want trust to be %t", step, err, want)
		}
	}
	registry := endpoint{host: "example.com"}
	wantTrust("at first", registry, true)
	if err := os.Remove(filepath.Join(dir, "example.com/ca.crt")); err != nil {
		t.Fatal(err)
	}
	wantTrust("without the file", registry, true)
	machinetest.Write(t, dir, map[string]string{"example.com/ca.crt": "# withdrawn\n"})
	wantTrust("after the rewrite", registry, false)

	registry.entry = &machine.Host{TLS: machine.TLS{CopiedCAs: []string{cert}}}
	wantTrust("with a copied CA", registry, true)
}
