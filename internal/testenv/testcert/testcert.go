// Package testcert writes self-signed TLS certificates for tests.
package testcert

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Write writes a certificate for host and its key into dir. It is valid between two days, counted from today.
func Write(t testing.TB, dir, host string, from, until int) (certFile, keyFile string) {
	t.Helper()
	c := &x509.Certificate{
		Subject:   pkix.Name{CommonName: host},
		NotBefore: time.Now().AddDate(0, 0, from),
		NotAfter:  time.Now().AddDate(0, 0, until),
		DNSNames:  []string{host},
	}
	if ip := net.ParseIP(host); ip != nil {
		c.DNSNames, c.IPAddresses = nil, []net.IP{ip}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	certDER, certErr := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	keyDER, keyErr := x509.MarshalPKCS8PrivateKey(key)
	certFile, keyFile = filepath.Join(dir, "node.crt"), filepath.Join(dir, "node.key")
	err = errors.Join(certErr, keyErr,
		os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER}), 0o644),
		os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	return certFile, keyFile
}
