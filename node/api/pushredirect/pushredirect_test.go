package pushredirect

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"net/url"
	"strings"
	"testing"
)

// No path or query changes the registry that a request is sent to.
func FuzzLocation(f *testing.F) {
	f.Add("https://one.example", "/_push/v2/app/blobs/uploads/?mount=x")
	f.Add("https://one.example", "/_push.two.example/v2/")
	f.Add("http://[::1]:5001", "//two.example/")
	f.Add("https://me@one.example/path", "/")
	f.Fuzz(func(t *testing.T, registry, uri string) {
		request, err := url.ParseRequestURI(uri)
		if err != nil {
			return
		}
		to, err := Location(registry, request)
		if err != nil {
			return
		}
		_, host, _ := strings.Cut(registry, "://")
		if got, err := url.Parse(to.String()); err != nil || got.Host != host || got.User != nil {
			t.Errorf("Location(%q, %q) = %s, %v", registry, uri, to, err)
		}
	})
}

func TestListenerCertificateVouchesForNoRegistry(t *testing.T) {
	t.Parallel()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	for name, template := range map[string]*x509.Certificate{
		"an authority":    {IsCA: true, BasicConstraintsValid: true},
		"a host's name":   {DNSNames: []string{"registry.example"}},
		"another address": {IPAddresses: []net.IP{net.ParseIP(ListenerIP), net.ParseIP("192.0.2.7")}},
	} {
		template.Subject.CommonName = ListenerIP + ":12345"
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := ListenerAddr(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})); err == nil {
			t.Errorf("a certificate with %s is accepted", name)
		}
	}
}

// No certificate sends pushes anywhere but to the listener's loopback address.
func FuzzListenerAddr(f *testing.F) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	for _, name := range []string{ListenerIP + ":12345", ListenerIP + ":1@one.example", "192.0.2.7:443"} {
		template := &x509.Certificate{Subject: pkix.Name{CommonName: name}}
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(der)
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		addr, err := ListenerAddr(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
		if err != nil {
			return
		}
		if got, err := url.Parse("https://" + addr); err != nil || got.Hostname() != ListenerIP {
			t.Errorf("ListenerAddr = %q", addr)
		}
	})
}
