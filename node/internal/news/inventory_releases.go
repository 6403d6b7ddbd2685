package news

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/store"
)

// findRelease finds the release by which the user has an image: the one of the name that it has here, else of
// somebody whom the user knows. Strangers can release what is in other registries, too, and count for
// nothing there.
func (g *inventoryBuilder) findRelease(ctx context.Context, name string, isElsewhere bool, digests []digest.Digest) (images.Repo, localImage, bool) {
	var best index.Record
	rank := 0
	for _, d := range digests {
		for _, at := range g.releasesOf(d) {
			rec, err := g.deps.Catalog.RecordAt(ctx, at)
			if err != nil {
				g.log.Debug("a release is not read", "author", at.Author, "entry", at.Index, "err", err)
				continue
			}
			if r := g.rank(rec, name, isElsewhere); r > rank {
				best, rank = rec, r
			}
		}
	}
	return images.Repo{Author: best.Author, Name: best.Repo}, localImage{tag: best.Tag, roots: []digest.Digest{best.Digest}}, rank > 0
}

// rank is how sure it is that somebody means a release by a name; 0: they do not.
func (g *inventoryBuilder) rank(rec index.Record, name string, isElsewhere bool) int {
	ref := rec.Repo + ":" + rec.Tag
	trusted, err := g.deps.Catalog.Trusts(rec.Author)
	trusted = trusted && err == nil
	switch {
	case name != "" && g.deps.Catalog.Normalize(name) == g.deps.Catalog.RefOf(rec.Author, rec.Repo, rec.Tag):
		return 6
	case trusted && name == ref: // as fetch --load calls it
		return 5
	case g.named[string(rec.Author)+"/"+ref] == rec.Infohash && rec.Infohash != "":
		return 4
	case trusted:
		return 3
	case isElsewhere:
		return 0
	case name == ref:
		return 2
	}
	return 1
}

// releasesOf are the releases of an image, by the digest of its index or manifest, or of a part of it.
func (g *inventoryBuilder) releasesOf(d digest.Digest) []store.ReleaseAt {
	places, err := g.deps.Store.ReleasesOfDigest(d)
	if err == nil && len(places) == 0 {
		for _, ih := range g.deps.Seeder.Inventory.WithBlob(d) {
			more, merr := g.deps.Store.ReleasesOf(ih.String())
			places, err = append(places, more...), merr
		}
	}
	if err != nil {
		g.log.Debug("releases of an image are not read", "digest", d, "err", err)
	}
	return places[:min(len(places), maxReleases)]
}

// maxReleases bounds the releases of one image that are looked at: anybody can release it once more.
const maxReleases = 100
