// Package keypair loads a TLS certificate chain and its key from PEM files.
//
// TLS requires the certificate of the key, the leaf, to come first, and each further one to have issued the one before
// (RFC 5246, section 7.4.2). Some authorities deliver the opposite order, so this package accepts any.
package keypair

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"

	"github.com/dockchains/dockchain/internal/typed"
)

// Load is like [tls.LoadX509KeyPair], but accepts the certificates in any order, and PEM as [typed.PEM] does.
func Load(certFile, keyFile string) (tls.Certificate, error) {
	chain, chainErr := typed.ReadPEM(certFile)
	key, keyErr := typed.ReadPEM(keyFile)
	if err := errors.Join(chainErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(LeafFirst(chain, key), key)
}

// LeafFirst reorders the PEM certificates in chain: the one for key, then its issuers, then any others. It returns
// chain unchanged if a certificate is malformed or none matches key.
func LeafFirst(chain, key []byte) []byte {
	certs := parseCertificates(chain)
	next := slices.IndexFunc(certs, func(c *x509.Certificate) bool {
		_, err := tls.X509KeyPair(encode(c), key)
		return err == nil
	})
	if next < 0 {
		return chain
	}
	var ordered []byte
	for len(certs) > 0 {
		issuer := certs[next].RawIssuer
		ordered = append(ordered, encode(certs[next])...)
		certs = slices.Delete(certs, next, next+1)
		next = max(0, slices.IndexFunc(certs, func(c *x509.Certificate) bool {
			return bytes.Equal(c.RawSubject, issuer)
		}))
	}
	return ordered
}

const certificateBlock = "CERTIFICATE"

// parseCertificates returns the certificates in PEM data, or nil if one is malformed.
func parseCertificates(data []byte) (certs []*x509.Certificate) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != certificateBlock {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil
		}
		certs = append(certs, c)
	}
	return certs
}

func encode(c *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: certificateBlock, Bytes: c.Raw})
}
