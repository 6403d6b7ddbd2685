package mirror

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/nodetest"
)

func newPuller(t *testing.T) *Puller {
	t.Helper()
	return newFixture(t).Puller
}

// holds has an image that an earlier version pulled by a name.
func (p *Puller) holds(t *testing.T, name string, layers ...string) digest.Digest {
	t.Helper()
	put := func(mediaType string, b []byte) ocispec.Descriptor {
		d := ocispec.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
		if err := p.deps.Blobs.Put(t.Context(), d.Digest, d.Size, bytes.NewReader(b)); err != nil {
			t.Fatal(err)
		}
		return d
	}
	m := ocispec.Manifest{Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageManifest, Config: put(ocispec.MediaTypeImageConfig, []byte(name))}
	for _, l := range layers {
		m.Layers = append(m.Layers, put(ocispec.MediaTypeImageLayer, []byte(l)))
	}
	b, err := json.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	root := put(m.MediaType, b)
	if err := p.deps.Grants.recordImage(name, image.Descriptor{MediaType: root.MediaType, Digest: root.Digest, Size: root.Size}); err != nil {
		t.Fatal(err)
	}
	return root.Digest
}

// Neighbours get the blobs of public images, but none that may come from a private image. This also holds after a
// change of visibility or a restart.
func TestOnlyPublicBlobsAreShared(t *testing.T) {
	t.Parallel()
	x := newPuller(t)
	const public, private = "quay.invalid/org/app", "quay.invalid/org/secret"
	app, secret := x.holds(t, public, "base", "app"), x.holds(t, private, "base", "secret")
	shares := func(when string, want ...digest.Digest) {
		t.Helper()
		again, err := NewSite(Config{}, x.deps.Site.deps, nodetest.DiscardLogger)
		x.deps.Site.SaveShared()
		if err == nil {
			err = again.LoadShared()
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range []digest.Digest{app, secret, digest.FromString("base"), digest.FromString("app"), digest.FromString("secret")} {
			should := false
			for _, w := range want {
				should = should || w == d
			}
			if x.deps.Site.IsShared(d) != should || again.IsShared(d) != should {
				t.Errorf("%s: %s is shared: %v, after a restart %v", when, d, x.deps.Site.IsShared(d), again.IsShared(d))
			}
		}
	}
	note := func(name string, open bool) {
		to := AudienceAuthenticated
		if open {
			to = AudiencePublic
		}
		t.Helper()
		if err := x.pulled().setPublic(name, "", to); err != nil {
			t.Fatal(err)
		}
	}
	shares("nobody asked")
	note(public, true)
	note(private, false)
	shares("one is open", app, digest.FromString("app"))
	note(private, true)
	shares("both are", app, secret, digest.FromString("base"), digest.FromString("app"), digest.FromString("secret"))
	note(public, false)
	shares("one is no more", secret, digest.FromString("base"), digest.FromString("secret"))
}

// Blobs of an intranet registry are not served to mere LAN peers, unless a public registry has them too.
func TestIntranetBlobs(t *testing.T) {
	t.Parallel()
	x := newPuller(t)
	x.deps.Site.deps.SiteNetwork = one{c: newCrowd()}
	d := x.holds(t, "registry.lan/org/app", "base")
	if err := x.pulled().setPublic("registry.lan/org/app", "", AudienceIntranet); err != nil {
		t.Fatal(err)
	}
	gives := func(want bool) {
		t.Helper()
		if _, ok := x.deps.Site.canServe(d, "guest"); ok != want {
			t.Errorf("a neighbour gets it: %v", ok)
		}
	}
	gives(false)
	x.deps.Site.SaveShared()
	again, err := NewSite(Config{}, x.deps.Site.deps, nodetest.DiscardLogger)
	if err == nil {
		err = again.LoadShared()
	}
	if _, ok := again.canServe(d, "guest"); ok || err != nil || !again.IsShared(d) {
		t.Errorf("after a restart: %v, %v", ok, err)
	}
	x.deps.Site.Share(d)
	x.deps.Site.shareAs(AudienceIntranet, d)
	gives(true)
}

// Any stored image record that decodes is safe to use.
func FuzzPulledImage(f *testing.F) {
	f.Add([]byte(`{"root":{"mediaType":"application/vnd.oci.image.manifest.v1+json","digest":"sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855","size":0},"checked":"2026-11-27T00:00:00Z","open":true}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if a, err := decodePulled(b); err == nil && image.CheckDigest(a.Root.Digest) != nil {
			t.Errorf("%q has digest %q", b, a.Root.Digest)
		}
	})
}
