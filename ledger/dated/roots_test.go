package dated

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

var update = flag.Bool("update", false, "append Mozilla's new roots to roots.jsonl")

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func anchorLine(c *x509.Certificate, distrustAfter time.Time) string {
	return string(must(json.Marshal(trustAnchor{
		Name:          c.Subject.String(),
		NotBefore:     c.NotBefore,
		NotAfter:      c.NotAfter,
		DistrustAfter: distrustAfter,
		Subject:       c.RawSubject,
		Key:           c.RawSubjectPublicKeyInfo,
	}))) + "\n"
}

// Removing or changing a root would turn existing stamps into "not dated".
func TestRootsOnlyGrow(t *testing.T) {
	const size, sum = 87215, "ad2e3097a5c3e8ad002fdeff70fb424bf95a84e472f962c6617c4a4889f741fb"
	if len(rootList) < size || fmt.Sprintf("%x", sha256.Sum256([]byte(rootList[:size]))) != sum {
		t.Fatal("an existing line of roots.jsonl has changed")
	}
	if len(rootList) > size {
		t.Errorf("protect the new roots: set size, sum = %d, \"%x\"", len(rootList), sha256.Sum256([]byte(rootList)))
	}
	if _, err := builtinRoots(); err != nil {
		t.Error(err)
	}
}

func TestRootsIncludeMozillas(t *testing.T) {
	var missing string
	for root := range bundle.Roots() {
		c := must(x509.ParseCertificate(root.Certificate))
		if !strings.Contains(rootList, base64.StdEncoding.EncodeToString(c.RawSubjectPublicKeyInfo)) {
			missing += anchorLine(c, time.Time{})
		}
	}
	if *update {
		if err := os.WriteFile("roots.jsonl", []byte(rootList+missing), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if missing != "" {
		t.Errorf("roots.jsonl lacks %d roots; run this test with -update", strings.Count(missing, "\n"))
	}
}

func TestTrustAnchor(t *testing.T) {
	issued := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	issue := func(name string, parent *x509.Certificate, signer ed25519.PrivateKey) (*x509.Certificate, ed25519.PrivateKey) {
		public, key, _ := ed25519.GenerateKey(nil)
		c := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: issued, NotAfter: issued.AddDate(1, 0, 0)}
		if parent == nil {
			c.IsCA, c.BasicConstraintsValid, c.SubjectKeyId = true, true, []byte{1}
			parent, signer = c, key
		}
		return must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, c, parent, public, signer)))), key
	}
	root, key := issue("root", nil, nil)
	namesake, _ := issue("root", nil, nil)
	leaf, _ := issue("authority", root, key)
	for _, tc := range []struct {
		name, list string
		valid      bool
	}{
		{"listed", anchorLine(root, time.Time{}), true},
		{"distrusted later", anchorLine(root, issued.Add(time.Hour)), true},
		{"distrusted earlier", anchorLine(root, issued.Add(-time.Hour)), false},
		{"same name, other key", anchorLine(namesake, time.Time{}), false},
	} {
		_, err := leaf.Verify(x509.VerifyOptions{Roots: must(newRootPool(tc.list)), CurrentTime: issued.AddDate(0, 6, 0)})
		if (err == nil) != tc.valid {
			t.Errorf("%s: %v", tc.name, err)
		}
	}
}
