package news

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/store"
)

// findRelease returns the release that a local image most likely came from. It prefers a matching name, then a
// trusted author. It ignores strangers' releases of images from other registries, since anyone can release those.
func (b *inventoryBuilder) findRelease(
	ctx context.Context, name string, isUpstream bool, digests []digest.Digest,
) (images.Repo, localImage, bool) {
	var best index.Record
	rank := 0
	for _, d := range digests {
		for _, at := range b.releasesOf(d) {
			rec, err := b.deps.Catalog.RecordAt(ctx, at)
			if err != nil {
				b.log.Debug("a release is not read", "author", at.Author, "entry", at.Index, "err", err)
				continue
			}
			if r := b.rank(rec, name, isUpstream); r > rank {
				best, rank = rec, r
			}
		}
	}
	repo := images.Repo{Author: best.Author, Name: best.Repo}
	return repo, localImage{tag: best.Tag, roots: []digest.Digest{best.Digest}}, rank > 0
}

// rank returns how likely it is that the user means rec by name. Zero rules rec out.
func (b *inventoryBuilder) rank(rec index.Record, name string, isUpstream bool) int {
	ref := rec.Repo + ":" + rec.Tag
	trusted, err := b.deps.Catalog.Trusts(rec.Author)
	trusted = trusted && err == nil
	switch {
	case name != "" && b.deps.Names.Normalize(name) == b.deps.Names.RefOf(rec.Author, rec.Repo, rec.Tag):
		return 6
	case trusted && name == ref: // as fetch --load calls it
		return 5
	case b.named[string(rec.Author)+"/"+ref] == rec.Infohash && rec.Infohash != "":
		return 4
	case trusted:
		return 3
	case isUpstream:
		return 0
	case name == ref:
		return 2
	}
	return 1
}

// releasesOf returns the releases of the image whose index, manifest or blob has digest d.
func (b *inventoryBuilder) releasesOf(d digest.Digest) []store.ReleaseAt {
	places, err := b.deps.Releases.ReleasesOfDigest(d)
	if err == nil && len(places) == 0 {
		for _, ih := range b.deps.Inventory.WithBlob(d) {
			more, merr := b.deps.Releases.ReleasesOf(ih.String())
			places, err = append(places, more...), merr
		}
	}
	if err != nil {
		b.log.Debug("releases of an image are not read", "digest", d, "err", err)
	}
	return places[:min(len(places), maxReleases)]
}

// maxReleases bounds the releases of one image that are looked at: anybody can release it once more.
const maxReleases = 100
