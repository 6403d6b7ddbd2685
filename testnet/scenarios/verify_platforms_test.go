package scenarios

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A release vouches for a local image only if it has every platform of that image.
func TestVerifyNeedsEveryPlatform(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		lay := func(platforms ...string) *testnet.Layout {
			return testnet.Image{Seed: 1, Layers: []int64{100}, Platforms: platforms}.Lay(t)
		}
		n.PublishLayout("app:1", lay("linux/amd64", "linux/arm64"))
		for name, tt := range map[string]struct {
			local *testnet.Layout
			want  error
		}{
			"fewer platforms":      {lay("linux/amd64"), nil},
			"an unsigned platform": {lay("linux/amd64", "linux/s390x"), api.ErrNotFound},
			"a disguised platform": {markLastAsAttestation(t, lay("linux/amd64", "linux/s390x")), api.ErrNotFound},
		} {
			v, err := n.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: "oci:" + tt.local.Dir}, nil)
			if !errors.Is(err, tt.want) || v.Verdict.Accepted != (tt.want == nil) {
				t.Errorf("%s: accepted = %t, error = %v; want error %v", name, v.Verdict.Accepted, err, tt.want)
			}
		}
	})
}

// A layout with the signed index and only some platforms gets the release's verdict, on a node that lacks the image.
func TestVerifySavedPlatforms(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		alice, bob := net.Node(0), net.Node(1)
		l := testnet.Image{Seed: 2, Layers: []int64{100}, Platforms: []string{"linux/amd64", "linux/arm64", "linux/s390x"}}.Lay(t)
		pub := alice.PublishLayout("app:1", l)
		bob.AwaitSearch("app", pub.Digest)
		if _, err := bob.Primary().Actions.People.Trust(t.Context(), api.TrustRequest{Name: "alice", Keys: []string{pub.Author}}); err != nil {
			t.Fatal(err)
		}
		var index ocispec.Index
		b, err := os.ReadFile(l.Path(l.Root.Digest))
		if err := errors.Join(err, json.Unmarshal(b, &index)); err != nil {
			t.Fatal(err)
		}
		accepted := func() bool {
			v, err := bob.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: "oci:" + l.Dir}, nil)
			if err != nil {
				t.Fatal(err)
			}
			return v.Verdict.Accepted
		}
		for _, m := range index.Manifests[1:] {
			if err := os.Remove(l.Path(m.Digest)); err != nil || !accepted() {
				t.Fatalf("not accepted without %s: %v", m.Platform.Architecture, err)
			}
		}
		if _, err := alice.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1"}); err != nil {
			t.Fatal(err)
		}
		testnet.Await(t, "the layout to be rejected", func() bool { return !accepted() })
	})
}

// A platform's digest gets the verdict of its index. The digest of a layer names no image.
func TestVerifyPlatformDigest(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		l := testnet.Image{Seed: 3, Platforms: []string{"linux/amd64", "linux/arm64"}}.Lay(t)
		pub := n.PublishLayout("app:1", l)
		manifest, layer := fixture.PlatformDigests(t, l, "arm64")
		v, err := n.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: "me/app@" + manifest.String()}, nil)
		if err != nil || !v.Verdict.Accepted || v.Digest != pub.Digest {
			t.Errorf("Verify(platform) = %+v, %v; want %s accepted", v, err, pub.Digest)
		}
		if _, err := n.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: "me/app@" + layer.String()}, nil); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("Verify(layer) = %v, want %v", err, api.ErrNotFound)
		}
	})
}

// markLastAsAttestation gives the last platform of l the annotation of a BuildKit attestation.
func markLastAsAttestation(t testing.TB, l *testnet.Layout) *testnet.Layout {
	t.Helper()
	var index ocispec.Index
	b, err := os.ReadFile(l.Path(l.Root.Digest))
	if err := errors.Join(err, json.Unmarshal(b, &index)); err != nil {
		t.Fatal(err)
	}
	last := &index.Manifests[len(index.Manifests)-1]
	last.Annotations = map[string]string{"vnd.docker.reference.type": "attestation-manifest"}
	b, err = json.Marshal(index)
	l.Root.Digest, l.Root.Size = digest.FromBytes(b), int64(len(b))
	if err := errors.Join(err,
		os.WriteFile(l.Path(l.Root.Digest), b, 0o600),
		os.WriteFile(filepath.Join(l.Dir, ocispec.ImageIndexFile), image.IndexJSON(l.Root, nil), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	return l
}
