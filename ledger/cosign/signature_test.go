package cosign

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
)

var anImage = digest.FromString("image")

// keyOf makes the public half of a key, as its file has it.
func keyOf(t *testing.T, signer crypto.Signer) *Key {
	t.Helper()
	der, err := x509.MarshalPKIXPublicKey(signer.Public())
	if err != nil {
		t.Fatal(err)
	}
	k, err := ReadKey(pem.EncodeToMemory(&pem.Block{Type: publicKeyType, Bytes: der}))
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func sign(t *testing.T, signer crypto.Signer, message []byte) []byte {
	t.Helper()
	opts, sum := crypto.SHA256, sha256.Sum256(message)
	what := sum[:]
	if _, ok := signer.(ed25519.PrivateKey); ok {
		opts, what = 0, message
	}
	sig, err := signer.Sign(rand.Reader, what, opts)
	if err != nil {
		t.Fatal(err)
	}
	return sig
}

func claimOf(repository string, d digest.Digest) string {
	return fmt.Sprintf(`{"critical":{"identity":{"docker-reference":%q},"image":{"docker-manifest-digest":%q},"type":"cosign container image signature"},"optional":{"creator":"x"}}`, repository, d)
}

func statementOf(predicate string, d digest.Digest) string {
	return fmt.Sprintf(`{"_type":"https://in-toto.io/Statement/v1","subject":[{"digest":{"sha256":"00"}},{"digest":{"sha256":%q}}],"predicateType":%q,"predicate":{}}`, d.Encoded(), predicate)
}

func bundleOf(material, content string) []byte {
	return []byte(`{"mediaType":"application/vnd.dev.sigstore.bundle.v0.3+json","verificationMaterial":{` + material + `},` + content + `}`)
}

const byKey = `"publicKey":{"hint":"x"},"tlogEntries":[]`

func envelopeOf(payload string, sig []byte) string {
	return fmt.Sprintf(`"dsseEnvelope":{"payload":%q,"payloadType":%q,"signatures":[{"sig":%q}]}`, base64.StdEncoding.EncodeToString([]byte(payload)), statementType, base64.StdEncoding.EncodeToString(sig))
}

// With every key type, a signature is valid for only one repository and digest.
func TestSignatureCheck(t *testing.T) {
	t.Parallel()
	ec, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	_, ed, _ := ed25519.GenerateKey(rand.Reader)
	rs, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	const repository = "quay.io/org/app"
	other := digest.FromString("other")
	for _, signer := range []crypto.Signer{ec, ed, rs} {
		k := keyOf(t, signer)
		simple := func(payload string) Signature {
			return Signature{Simple, []byte(payload), sign(t, signer, []byte(payload))}
		}
		statement := func(payload string) Signature {
			return Signature{Statement, []byte(payload), sign(t, signer, pae([]byte(payload)))}
		}
		altered := simple(claimOf(repository, other))
		altered.Payload = []byte(claimOf(repository, anImage))
		for name, tt := range map[string]struct {
			s    Signature
			want error
		}{
			"old form":                      {simple(claimOf(repository, anImage)), nil},
			"old form, with a tag":          {simple(claimOf(repository+":1.0", anImage)), nil},
			"old form, another repository":  {simple(claimOf("quay.io/org/other", anImage)), ErrOtherImage},
			"old form, no repository":       {simple(claimOf("", anImage)), ErrOtherImage},
			"old form, any repository":      {simple(claimOf("*", anImage)), ErrOtherImage},
			"old form, another digest":      {simple(claimOf(repository, other)), ErrOtherImage},
			"old form, altered":             {altered, ErrNotByKey},
			"new form":                      {statement(statementOf(signPredicate, anImage)), nil},
			"new form, another digest":      {statement(statementOf(signPredicate, other)), ErrOtherImage},
			"new form, a scan's result":     {statement(statementOf("https://cosign.sigstore.dev/attestation/vuln/v1", anImage)), ErrUnreadable},
			"a statement in the old form":   {simple(statementOf(signPredicate, anImage)), ErrUnreadable},
			"a document that says it twice": {simple(strings.Replace(claimOf(repository, anImage), `"optional"`, `"Critical":{},"optional"`, 1)), ErrUnreadable},
			"of no form":                    {Signature{"", []byte("x"), sign(t, signer, []byte("x"))}, ErrUnreadable},
		} {
			if err := tt.s.Check(k, repository, anImage); !errors.Is(err, tt.want) {
				t.Errorf("%T, %s: %v, want %v", signer, name, err, tt.want)
			}
			if err := tt.s.Check(keyOf(t, anotherKey(t)), repository, anImage); !errors.Is(err, ErrNotByKey) {
				t.Errorf("%T, %s, by another key: %v", signer, name, err)
			}
		}
	}
}

func anotherKey(t *testing.T) crypto.Signer {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// A bundle may sign the manifest itself.
func TestBareSignature(t *testing.T) {
	t.Parallel()
	signer := anotherKey(t)
	sig := base64.StdEncoding.EncodeToString(sign(t, signer, []byte("image")))
	all, err := ReadBundle(bundleOf(byKey, `"messageSignature":{"messageDigest":{"algorithm":"SHA2_256"},"signature":"`+sig+`"}`))
	if err != nil || len(all) != 1 {
		t.Fatal(all, err)
	}
	if err := all[0].Check(keyOf(t, signer), "quay.io/org/app", anImage); err != nil {
		t.Error(err)
	}
	if err := all[0].Check(keyOf(t, signer), "quay.io/org/app", digest.FromString("other")); !errors.Is(err, ErrNotByKey) {
		t.Error(err)
	}
}

func TestReadBundle(t *testing.T) {
	t.Parallel()
	content := envelopeOf(statementOf(signPredicate, anImage), []byte("sig"))
	for name, tt := range map[string]struct {
		b    []byte
		n    int
		want error
	}{
		"by a key":               {bundleOf(byKey, content), 1, nil},
		"by a certificate":       {bundleOf(`"certificate":{"rawBytes":"AAAA"}`, content), 0, nil},
		"of another document":    {bundleOf(byKey, strings.Replace(content, statementType, "text/plain", 1)), 0, nil},
		"of a large one":         {bundleOf(byKey, envelopeOf(strings.Repeat("x", MaxPayload+1), []byte("sig"))), 0, nil},
		"with both contents":     {bundleOf(byKey, content+`,"messageSignature":{"signature":"AAAA"}`), 0, ErrUnreadable},
		"with none":              {bundleOf(byKey, `"x":1`), 0, ErrUnreadable},
		"with one of them twice": {bundleOf(byKey, content+","+content), 0, ErrUnreadable},
		"of another kind":        {[]byte(`{"mediaType":"text/plain"}`), 0, ErrUnreadable},
		"too large":              {make([]byte, MaxBundle+1), 0, ErrUnreadable},
		"nested without end":     {[]byte(strings.Repeat(`{"a":`, 100) + "1" + strings.Repeat("}", 100)), 0, ErrUnreadable},
	} {
		if all, err := ReadBundle(tt.b); len(all) != tt.n || !errors.Is(err, tt.want) {
			t.Errorf("%s: %d signatures, %v, want %d, %v", name, len(all), err, tt.n, tt.want)
		}
	}
}

func TestRepositoryOf(t *testing.T) {
	t.Parallel()
	for reference, want := range map[string]string{
		"quay.io/org/app": "quay.io/org/app", "quay.io/org/app:1.0": "quay.io/org/app", "QUAY.io/org/app@sha256:aa": "quay.io/org/app",
		"index.docker.io/library/debian": "docker.io/library/debian", "docker.io/debian:12": "docker.io/library/debian", "debian": "docker.io/library/debian",
		"org/app": "docker.io/org/app", "localhost:5000/app": "localhost:5000/app", "localhost/app:1": "localhost/app", "docker.io": "", "": "",
	} {
		if got := repositoryOf(reference); got != want {
			t.Errorf("%q is %q, want %q", reference, got, want)
		}
	}
}

func FuzzSignatures(f *testing.F) {
	f.Add(bundleOf(byKey, envelopeOf(statementOf(signPredicate, anImage), []byte("sig"))))
	f.Add(bundleOf(byKey, `"messageSignature":{"signature":"AAAA"}`))
	f.Add([]byte(claimOf("quay.io/org/app", anImage)))
	f.Fuzz(func(t *testing.T, b []byte) {
		all, err := ReadBundle(b)
		if err != nil && len(all) > 0 {
			t.Errorf("%q has signatures and an error", b)
		}
		if one, err := ReadSimple(b, "AAAA"); err == nil {
			all = append(all, one)
		}
		for _, s := range all {
			if s.Form != Bare && !s.Names(anImage) && s.names("quay.io/org/app", anImage) == nil {
				t.Errorf("%q is for an image and is not", s.Payload)
			}
		}
		if k, err := ReadKey(b); err == nil && k.PEM() == "" {
			t.Errorf("%q is a key without bytes", b)
		}
	})
}

// cosign signs with the hash that goes with a curve, or with SHA-256.
func TestHashesOfKeys(t *testing.T) {
	t.Parallel()
	large, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	_, ed, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	message := []byte("message")
	long, longest := sha512.Sum384(message), sha512.Sum512(message)
	for signer, signed := range map[crypto.Signer]struct {
		sum  []byte
		hash crypto.Hash
	}{large: {long[:], crypto.SHA384}, &ed: {longest[:], crypto.SHA512}} {
		sig, err := signer.Sign(rand.Reader, signed.sum, signed.hash)
		if err != nil {
			t.Fatal(err)
		}
		if k := keyOf(t, signer); !k.Verify(message, sig) || k.Verify([]byte("another"), sig) {
			t.Errorf("%T: its signature counts otherwise than it should", signer)
		}
	}
}
