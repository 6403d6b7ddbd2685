package retention

import (
	"testing"

	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Any pin record that decodes has a valid digest and survives a round trip.
func FuzzKeptPins(f *testing.F) {
	const d = "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
	f.Add(peers.Encode(pinRecord{Digest: d, Infohash: authortest.FakeInfohash, Author: "bafkrei", Name: "app:1", Size: 7, Follows: "bafkrei/app"}))
	f.Add(peers.Encode(followRecord{Digest: d}))
	f.Add(peers.Encode(publish.ProposedRelease{Root: d, Map: d}))
	f.Add(peers.Encode(keepResponse{New: true}))
	f.Add([]byte("2026-11-27T00:00:00Z"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if p, err := decodePin(b); err == nil && (string(peers.Encode(p)) != string(b) || image.CheckDigest(p.Digest) != nil || p.Infohash != "" && p.target() == "") {
			t.Errorf("%q is read as %+v", b, p)
		}
		if r, err := decodeFollow(b); err == nil && r.Digest != "" && image.CheckDigest(r.Digest) != nil {
			t.Errorf("%q is read as %+v", b, r)
		}
		if p, err := publish.DecodeProposed(b); err == nil && (image.CheckDigest(p.Root) != nil || image.CheckDigest(p.Map) != nil) {
			t.Errorf("%q is read as %+v", b, p)
		}
		if new, err := decodeKeepResponse(b); err == nil && string(peers.Encode(keepResponse{new})) != string(b) {
			t.Errorf("%q is read as %t", b, new)
		}
		if at, err := seed.DecodeUsed(b); err == nil && at.IsZero() && len(b) == 0 {
			t.Error("nothing is a time")
		}
	})
}

// A name that is followed names one author and one repository.
func FuzzFollow(f *testing.F) {
	l := authorlogtest.Open(f, authortest.OpenStores(f), authorlogtest.Config{})
	puller := mirror.NewPuller(mirror.PullerDeps{
		Store: l.Store, Transfers: l.Transfers, Catalog: l.Catalog, Gates: fakeSeeder{},
	}, authortest.DiscardLogger)
	x := &Pinner{deps: PinnerDeps{Catalog: l.Catalog, Shares: l.Catalog.Shares, Puller: puller}}
	for _, name := range []string{"quay.io/org/app", "Index.Docker.io:443/postgres:17", "me/app", "me/app:1", "me/app@sha256:", "alice/app", "me/team/app:v1"} {
		f.Add(name)
	}
	f.Add("registry:443/app")
	f.Fuzz(func(t *testing.T, name string) {
		key, err := x.parseFollow(name)
		if err != nil {
			return
		}
		if again, err := x.parseFollow(key); err != nil || again != key {
			t.Errorf("%q is followed as %q, that as %q (%v)", name, key, again, err)
		}
	})
}
