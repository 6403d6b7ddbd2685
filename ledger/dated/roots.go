package dated

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	_ "embed"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"
)

// rootList holds the built-in root CAs for RFC 3161 timestamps, one JSON trustAnchor per line. Lines are only ever
// appended, because timestamps must stay verifiable long after browsers retire their root. The names and keys are
// those of Mozilla's root program (https://wiki.mozilla.org/CA).
//
//go:embed roots.jsonl
var rootList string

// A trustAnchor is the name and key of a root (RFC 5280, section 6.1.1).
type trustAnchor struct {
	Name      string    `json:"name"` // a label for people who read the list of roots
	NotBefore time.Time `json:"not_before"`
	NotAfter  time.Time `json:"not_after"`
	// DistrustAfter rejects authorities whose certificate was issued later. Zero means never.
	DistrustAfter time.Time `json:"distrust_after,omitzero"`
	Subject       []byte    `json:"subject"` // the root's distinguished name, in DER
	Key           []byte    `json:"key"`     // SubjectPublicKeyInfo in DER
}

// builtinRoots returns the roots in rootList.
var builtinRoots = sync.OnceValues(func() (*x509.CertPool, error) { return newRootPool(rootList) })

func newRootPool(list string) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	for line := range strings.Lines(list) {
		var a trustAnchor
		if err := json.Unmarshal([]byte(line), &a); err != nil {
			return nil, err
		}
		cert, err := a.certificate()
		if err != nil {
			return nil, fmt.Errorf("loading root %s: %w", a.Name, err)
		}
		pool.AddCertWithConstraint(cert, a.checkChain)
	}
	return pool, nil
}

// certificate wraps a in a certificate, which package x509 needs. A root's own signature is never checked, so any
// key may sign it.
func (a trustAnchor) certificate() (*x509.Certificate, error) {
	key, err := x509.ParsePKIXPublicKey(a.Key)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		RawSubject:            a.Subject,
		NotBefore:             a.NotBefore,
		NotAfter:              a.NotAfter,
		BasicConstraintsValid: true,
		IsCA:                  true,
	}
	signer := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.CreateCertificate(rand.Reader, template, template, key, signer)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

func (a trustAnchor) checkChain(chain []*x509.Certificate) error {
	for _, cert := range chain {
		if !a.DistrustAfter.IsZero() && cert.NotBefore.After(a.DistrustAfter) {
			return fmt.Errorf("%s is distrusted since %s", a.Name, a.DistrustAfter.Format(time.DateOnly))
		}
	}
	return nil
}
