package listeners

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
)

// LoadOrCreateCertificate returns the self-signed certificate for loopback that is stored with its key in keyFile, and
// creates it if necessary. It writes the certificate alone to publicFile, for clients to trust.
func LoadOrCreateCertificate(keyFile, publicFile string) (tls.Certificate, error) {
	pair, err := os.ReadFile(keyFile)
	if errors.Is(err, fs.ErrNotExist) {
		if pair, err = newLoopbackCertificate(); err == nil {
			err = durable.Write(keyFile, pair, 0o600)
		}
	}
	if err != nil {
		return tls.Certificate{}, err
	}
	cert, err := tls.X509KeyPair(pair, pair)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("reading %s: %w; delete the file to get a new key", keyFile, err)
	}
	return cert, durable.Write(publicFile, encodeCertificate(cert.Certificate[0]), 0o644)
}

func newLoopbackCertificate() ([]byte, error) {
	return newCertificate(x509.Certificate{
		Subject:     pkix.Name{CommonName: "dockchain node"},
		DNSNames:    []string{"localhost"},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
	})
}

// newCertificate returns a self-signed certificate for the subject and addresses of names, and its key, as PEM. The
// certificate cannot sign others, because containerd trusts a mirror's authorities for token servers and redirects too.
func newCertificate(names x509.Certificate) ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:               names.Subject,
		DNSNames:              names.DNSNames,
		IPAddresses:           names.IPAddresses,
		NotBefore:             time.Unix(0, 0),
		NotAfter:              time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // no expiry (RFC 5280, 4.1.2.5)
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return append(encodeCertificate(cert), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})...), nil
}

func encodeCertificate(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
