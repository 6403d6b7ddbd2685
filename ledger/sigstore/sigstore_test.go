// Package sigstore lets sigstore-go verify the entries of our logs as bundles, offline. It is
// a module of its own so that what sigstore-go needs does not move the versions of this
// program's dependencies:
//
//	cd ledger/sigstore && go test ./...
package sigstore

import (
	"crypto/ed25519"
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	"github.com/sigstore/sigstore-go/pkg/bundle"
	"github.com/sigstore/sigstore-go/pkg/root"
	"github.com/sigstore/sigstore-go/pkg/verify"
	"github.com/sigstore/sigstore/pkg/signature"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

// verifier trusts keys by the hints that bundles have.
func verifier(t *testing.T, keys ...ledger.Key) *verify.Verifier {
	t.Helper()
	trusted := map[string]*root.ExpiringKey{}
	for _, k := range keys {
		public := k.Public()
		v, err := signature.LoadED25519Verifier(ed25519.PublicKey(public[:]))
		if err != nil {
			t.Fatal(err)
		}
		trusted[public.Fingerprint()] = root.NewExpiringKey(v, time.Time{}, time.Time{})
	}
	v, err := verify.NewVerifier(root.NewTrustedPublicKeyMaterialFromMapping(trusted), verify.WithNoObserverTimestamps())
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// check has sigstore-go say whether a bundle is about an image.
func check(t *testing.T, v *verify.Verifier, text []byte, image digest.Digest) (*verify.VerificationResult, error) {
	t.Helper()
	var b bundle.Bundle
	if err := b.UnmarshalJSON(text); err != nil {
		t.Fatalf("sigstore-go does not read the bundle: %v\n%s", err, text)
	}
	sum, err := hex.DecodeString(image.Encoded())
	if err != nil {
		t.Fatal(err)
	}
	return v.Verify(&b, verify.NewPolicy(verify.WithArtifactDigest("sha256", sum), verify.WithKey()))
}

// sigstore-go verifies releases, endorsements and upstream image signatures by authors with one and two keys.
func TestBundles(t *testing.T) {
	t.Parallel()
	one, two, stranger := ledgertest.Key(1), ledgertest.Key(2), ledgertest.Key(3)
	release := ledgertest.Release("app", "1.0", 0)
	image := release.Image.Digest
	signed, err := ledger.ImageSignature{Repository: "quay.io/org/app", Digest: image}.Attest()
	if err != nil {
		t.Fatal(err)
	}
	for name, keys := range map[string][]ledger.Key{"one key": {one}, "two keys": {one, two}} {
		l := ledger.New(ledger.NewMem(), "public")
		in := ledger.Inception{Network: "public", Threshold: 1}
		for _, k := range keys {
			in.Keys = append(in.Keys, k.Public())
		}
		author, err := l.Incept(t.Context(), in, one)
		if err != nil {
			t.Fatal(err)
		}
		for _, st := range []ledger.Statement{&release, &ledger.Endorse{Author: author, Repo: "app", Digest: image}, signed} {
			p, err := l.Append(t.Context(), author, keys, st)
			if err != nil {
				t.Fatal(err)
			}
			e, _, err := p.Verify()
			if err != nil {
				t.Fatal(err)
			}
			bundles, err := e.Bundles()
			if err != nil || len(bundles) != len(keys) {
				t.Fatalf("%s: %d bundles, %v", name, len(bundles), err)
			}
			for _, b := range bundles {
				res, err := check(t, verifier(t, keys...), b, image)
				if err != nil || res.Statement == nil || !strings.HasSuffix(res.Statement.PredicateType, "/v1") {
					t.Errorf("%s, %s: %v", name, st.Type(), err)
				}
				if _, err := check(t, verifier(t, keys...), b, digest.FromString("another image")); err == nil {
					t.Errorf("%s, %s: good for another image", name, st.Type())
				}
				if _, err := check(t, verifier(t, stranger), b, image); err == nil {
					t.Errorf("%s, %s: good by a stranger's key", name, st.Type())
				}
			}
		}
	}
}
