package news

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
)

// findRelease returns the repository, tag and digest of the release that a local image most likely came from, and
// whether there is one. It prefers a matching name, then a trusted author. isUpstream says that the image came from
// another registry. Releases by unknown authors are then ignored, since anyone can republish such an image.
func (b *inventoryBuilder) findRelease(
	ctx context.Context, name string, isUpstream bool, digests []digest.Digest,
) (seed.Repo, localImage, bool) {
	var best index.Record
	rank := 0
	target, err := b.deps.Names.ParseTarget(name)
	if err != nil {
		target = authorlog.Target{Text: name}
	}
	for _, d := range digests {
		for _, at := range b.releasesOf(d, target.Author) {
			rec, err := b.deps.Catalog.RecordAt(ctx, at)
			if err != nil {
				b.log.Debug("cannot read a release", "author", at.Author, "entry", at.Index, "err", err)
				continue
			}
			r := b.rank(rec, target, isUpstream)
			stillValid := rec.Author == best.Author && rec.Repo == best.Repo && rec.Revoked == "" && best.Revoked != ""
			if r > rank || (r == rank && stillValid) {
				best, rank = rec, r
			}
			if rank == exactName && best.Revoked == "" {
				break
			}
		}
	}
	repo := seed.Repo{Author: best.Author, Name: best.Repo}
	return repo, localImage{tag: best.Tag, roots: []digest.Digest{best.Digest}}, rank > 0
}

// exactName is the highest rank: the release has the image's author, repository and tag.
const exactName = 8

// rank scores how likely it is that a local image named t came from release rec. Higher is more likely, and zero rules
// rec out. isUpstream says that the image is known to come from another registry.
func (b *inventoryBuilder) rank(rec index.Record, t authorlog.Target, isUpstream bool) int {
	name, ref := t.Text, rec.Repo+":"+rec.Tag
	sameRepo := t.Author == rec.Author && t.Ref.Repo == rec.Repo
	trusted, err := b.deps.Catalog.Trusts(rec.Author)
	trusted = trusted && err == nil
	switch {
	case sameRepo && t.Ref.Tag == rec.Tag:
		return exactName
	case sameRepo:
		return 7
	case name == ref && (trusted || b.wasLoaded(rec, name)): // the name that fetch --load uses
		return 6
	case b.named[string(rec.Author)+"/"+ref] == rec.Infohash && rec.Infohash != "":
		return 5
	case trusted:
		return 4
	case b.named[string(rec.Author)+"/"+ref] != "" || b.wasLoaded(rec, name) || b.hasAlias(rec.Author):
		return 3
	case isUpstream:
		return 0
	case name == ref:
		return 2
	}
	return 1
}

// wasLoaded reports whether this node loaded an image of rec's repository into Docker under name.
func (b *inventoryBuilder) wasLoaded(rec index.Record, name string) bool {
	repo, _, ok := fetch.Loaded(b.deps.Store, name)
	return ok && repo == seed.Repo{Author: rec.Author, Name: rec.Repo}
}

func (b *inventoryBuilder) hasAlias(author ledger.AuthorID) bool {
	names, err := b.deps.Aliases(author)
	return err == nil && len(names) > 0
}

// releasesOf returns the releases of the image whose index, manifest or blob has digest d. If author published that
// image, it returns all of her releases and no others.
func (b *inventoryBuilder) releasesOf(d digest.Digest, author ledger.AuthorID) []store.ReleaseAt {
	if author != "" {
		if places, err := b.deps.Releases.ReleasesOfDigestBy(d, author); err == nil && len(places) > 0 {
			return places
		}
	}
	places, err := b.deps.Releases.ReleasesOfDigest(d)
	if err == nil && len(places) == 0 {
		for _, ih := range b.deps.Inventory.WithBlob(d) {
			more, merr := b.deps.Releases.ReleasesOf(ih.String())
			places, err = append(places, more...), merr
		}
	}
	if err != nil {
		b.log.Debug("cannot look up the releases of an image", "digest", d, "err", err)
	}
	return places[:min(len(places), maxReleases)]
}

// maxReleases limits how many releases of one image are examined, since any number of authors can publish the same
// image.
const maxReleases = 100
