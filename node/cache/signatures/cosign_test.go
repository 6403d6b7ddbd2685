package signatures

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/registrytest"
)

const bundleType = "application/vnd.dev.sigstore.bundle.v0.3+json"

// signer signs as cosign does.
type signer struct {
	t    *testing.T
	key  *ecdsa.PrivateKey
	seen *cosign.Key
}

func newSigner(t *testing.T) signer {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	seen, err := cosign.ReadKey(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
	if err != nil {
		t.Fatal(err)
	}
	return signer{t, key, seen}
}

func (s signer) sign(message string) string {
	sum := sha256.Sum256([]byte(message))
	sig, err := ecdsa.SignASN1(rand.Reader, s.key, sum[:])
	if err != nil {
		s.t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(sig)
}

// simple is a layer with a signature of the old form.
func (s signer) simple(r *registrytest.Registry, repository string, d digest.Digest) image.Descriptor {
	payload := fmt.Sprintf(`{"critical":{"identity":{"docker-reference":%q},"image":{"docker-manifest-digest":%q},"type":"cosign container image signature"},"optional":null}`, repository, d)
	return r.Blob(cosign.SimpleType, []byte(payload), map[string]string{cosign.Annotation: s.sign(payload)})
}

// bundle is a manifest with one of the new form.
func (s signer) bundle(r *registrytest.Registry, subject image.Descriptor) image.Descriptor {
	payload := fmt.Sprintf(`{"_type":"https://in-toto.io/Statement/v1","subject":[{"digest":{"sha256":%q}}],"predicateType":"https://sigstore.dev/cosign/sign/v1","predicate":{}}`, subject.Digest.Encoded())
	const of = "application/vnd.in-toto+json"
	sig := s.sign(fmt.Sprintf("DSSEv1 %d %s %d %s", len(of), of, len(payload), payload))
	text := fmt.Sprintf(`{"mediaType":%q,"verificationMaterial":{"publicKey":{"hint":""}},"dsseEnvelope":{"payload":%q,"payloadType":%q,"signatures":[{"sig":%q}]}}`,
		bundleType, base64.StdEncoding.EncodeToString([]byte(payload)), of, sig)
	return r.Put("", r.Manifest(bundleType, &subject, r.Blob(bundleType, []byte(text), nil)))
}

// by counts the signatures that a key made for an image.
func (s signer) by(all []cosign.Signature, repository string, d digest.Digest) (n int) {
	for _, one := range all {
		if one.Check(s.seen, repository, d) == nil {
			n++
		}
	}
	return n
}

// Signatures are found in both formats and in every location, and are downloaded only once.
func TestCosignSignatures(t *testing.T) {
	t.Parallel()
	alice, bob, carol := newSigner(t), newSigner(t), newSigner(t)
	r := registrytest.New(t)
	repository := r.Host + "/org/app"
	img := r.Put("1.0", r.Manifest("", nil, r.Blob(ocispec.MediaTypeImageLayer, []byte("layer"), nil)))
	x := newFinder(t, time.Hour)
	if all, err := x.CosignSignatures(t.Context(), local, repository, img.Digest); err != nil || len(all) != 0 {
		t.Fatalf("without any: %v, %v", all, err)
	}

	tag := image.ReferrersTag(img.Digest)
	r.Put(tag+".sig", r.Manifest("", nil, alice.simple(r, repository, img.Digest), bob.simple(r, "quay.io/org/other", img.Digest)))
	r.Put(tag, ocispec.Index{Versioned: r.Manifest("", nil).Versioned, MediaType: ocispec.MediaTypeImageIndex, Manifests: []image.Descriptor{bob.bundle(r, img)}})
	r.Referrers = []image.Descriptor{carol.bundle(r, img)}
	x = newFinder(t, time.Hour)
	for range 2 {
		all, err := x.CosignSignatures(t.Context(), local, repository, img.Digest)
		if err != nil || len(all) != 4 {
			t.Fatalf("%d signatures, %v", len(all), err)
		}
		for _, s := range []signer{alice, bob, carol} {
			if n := s.by(all, repository, img.Digest); n != 1 {
				t.Errorf("%d signatures count of one who signed once", n)
			}
		}
	}
	if n := r.Times(tag + ".sig"); n != 2 {
		t.Errorf("asked %d times for what was known", n)
	}
}

// No amount of unrelated or malformed signatures hides a valid one.
func TestCosignSignaturesAmongStrangers(t *testing.T) {
	t.Parallel()
	alice, mallory := newSigner(t), newSigner(t)
	r := registrytest.New(t)
	r.Page = 10
	repository := r.Host + "/org/app"
	img := r.Put("1.0", r.Manifest("", nil, r.Blob(ocispec.MediaTypeImageLayer, []byte("layer"), nil)))
	for i := range 1000 {
		other := image.Descriptor{MediaType: img.MediaType, Digest: digest.FromString(fmt.Sprint(i)), Size: 1}
		switch i % 4 {
		case 0:
			other = mallory.bundle(r, img)
		case 1: // listed, and not there
			other.ArtifactType = bundleType
		case 2:
			other = r.Put("", r.Manifest(bundleType, &img, r.Blob(bundleType, fmt.Appendf(nil, "no bundle %d", i), nil)))
		}
		r.Referrers = append(r.Referrers, other)
	}
	r.Referrers = append(r.Referrers, alice.bundle(r, img))
	x := newFinder(t, -1)
	all, err := x.CosignSignatures(t.Context(), local, repository, img.Digest)
	if n := alice.by(all, repository, img.Digest); n != 1 || err != nil {
		t.Fatalf("%d signatures count of %d, %v", n, len(all), err)
	}
	last := "/" + r.Referrers[1000].Digest.String()
	if _, err := x.CosignSignatures(t.Context(), local, repository, img.Digest); err != nil || r.Times(last) != 1 {
		t.Errorf("what was read before is asked for again: %d times, %v", r.Times(last), err)
	}
}

// An unresponsive registry gets a cooldown, during which cached signatures are used.
func TestCosignSignaturesOfSilentRegistry(t *testing.T) {
	t.Parallel()
	alice := newSigner(t)
	r := registrytest.New(t)
	repository := r.Host + "/org/app"
	img := r.Put("1.0", r.Manifest("", nil, r.Blob(ocispec.MediaTypeImageLayer, []byte("layer"), nil)))
	r.Put(image.ReferrersTag(img.Digest)+".sig", r.Manifest("", nil, alice.simple(r, repository, img.Digest)))
	x := newFinder(t, -1)
	if _, err := x.CosignSignatures(t.Context(), local, repository, img.Digest); err != nil {
		t.Fatal(err)
	}
	silent := make(chan struct{})
	defer close(silent)
	r.SetSilent(silent)
	for range 3 {
		all, err := x.CosignSignatures(t.Context(), local, repository, img.Digest)
		if n := alice.by(all, repository, img.Digest); n != 1 || err != nil {
			t.Fatalf("%d signatures count, %v", n, err)
		}
	}
	if n := r.Times(".sig"); n > 3 {
		t.Errorf("it is asked %d times", n)
	}
	if _, err := x.CosignSignatures(t.Context(), local, repository, digest.FromString("another")); !errors.Is(err, api.ErrUpstream) {
		t.Errorf("of an image that it was never asked about: %v", err)
	}
}

func FuzzKeptSignatures(f *testing.F) {
	b, _ := json.Marshal(signatureRecord{ByManifest: map[digest.Digest][]cosign.Signature{digest.FromString("x"): {{Form: cosign.Simple}}}})
	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		a, err := decodeSignatureRecord(b)
		for d := range a.ByManifest {
			if err == nil && image.CheckDigest(d) != nil {
				t.Errorf("%q has digest %q", b, d)
			}
		}
	})
}

// newFinder returns a Finder whose results expire after fresh.
func newFinder(t *testing.T, fresh time.Duration) *Finder {
	c := upstream.New(upstream.Config{})
	r := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{})
	r.Transfers.PullConfig.Fresh = fresh
	x := NewFinder(FinderDeps{Store: r.Store, Transfers: r.Transfers, Registries: access.RegistriesOf(c)}, authortest.DiscardLogger)
	t.Cleanup(func() {
		x.Stop()
		_ = c.Close() // it has idle connections only
	})
	return x
}

var local = access.As(access.Local)
