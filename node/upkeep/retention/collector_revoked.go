package retention

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/release/seed"
)

// maxRevoked bounds the result of [Collector.Revoked].
const maxRevoked = 100

// revokedCache caches the list of revoked local images. The longer the list took to build, the longer it is cached.
type revokedCache struct {
	mu      sync.Mutex
	all     []api.RevokedImage
	expires time.Time
	written uint64 // the number of the data's version before the last build
	// suspects are the images that had a revoked release, or no known release, when the list was last built. As long as
	// nothing is revoked and no image is removed, the next build reads only these and the newly stored images.
	suspects    []*seed.LocalImage
	revocations int    // the value of [authorlog.Validator.Revocations] at the last build
	version     uint64 // the version of the seed.Inventory at the last build
}

// Revoked returns up to maxRevoked local images that their authors revoked, sorted by name.
func (gc *Collector) Revoked(ctx context.Context) ([]api.RevokedImage, error) {
	l := &gc.disk.revoked
	l.mu.Lock()
	defer l.mu.Unlock()
	began := time.Now()
	written := gc.deps.Version().Number
	if written == l.written && began.Before(l.expires) {
		return l.all, nil
	}
	revocations := gc.deps.Validator.Revocations()
	images, version, onlyGrew := gc.deps.Inventory.AddedSince(l.version)
	if l.all != nil && onlyGrew && revocations == l.revocations {
		images = append(images, l.suspects...)
	} else {
		images = gc.deps.Inventory.All()
	}
	all, suspects := []api.RevokedImage{}, []*seed.LocalImage{}
	for _, held := range images {
		releases, err := gc.readReleases(ctx, held.Record.Infohash)
		if err != nil {
			return nil, fmt.Errorf("looking for revoked images: %w", err)
		}
		// An image without releases is read again next time too, because its releases may not be indexed yet.
		if len(releases) == 0 || slices.ContainsFunc(releases, isRevoked) {
			suspects = append(suspects, held)
		}
		if r := gc.revokedRelease(releases); r.Revoked != "" {
			ref := gc.deps.Catalog.RefOf(r.Author, r.Repo, r.Tag)
			all = append(all, api.RevokedImage{Ref: ref, Digest: held.Record.Root.Digest.String(), Reason: r.Revoked})
		}
	}
	slices.SortFunc(all, func(a, b api.RevokedImage) int { return cmp.Compare(a.Ref, b.Ref) })
	all = slices.Compact(all) // an image that was stored during the last call can be both new and a suspect
	l.written = written
	l.suspects, l.revocations, l.version = suspects, revocations, version
	l.all, l.expires = all[:min(len(all), maxRevoked)], time.Now().Add(cacheTTLFactor*time.Since(began))
	return l.all, nil
}

func isRevoked(r authorlog.Release) bool { return r.Revoked != "" }

// revokedRelease decides whether an image counts as revoked, given all its releases. It returns the revoked release
// that decides this, or the zero value.
//
// An author's revocation counts only if she has no current, unrevoked tag for the image. Anyone can release a copy of
// any image, so another author's valid tag does not cancel it. For the same reason, a stranger must not be able to mark
// an image as revoked. So if the user knows some of the image's authors, or stores it under one of their names, only
// those authors' revocations count.
func (gc *Collector) revokedRelease(releases []authorlog.Release) authorlog.Release {
	if !slices.ContainsFunc(releases, isRevoked) {
		return authorlog.Release{}
	}
	hasTag, isChosen := map[ledger.AuthorID]bool{}, map[ledger.AuthorID]bool{}
	for _, r := range releases {
		hasTag[r.Author] = hasTag[r.Author] || (r.IsCurrent && r.Revoked == "")
		if r.IsKnown || gc.deps.LocalImages.LookupName(r.Ref()) == r.Infohash {
			isChosen[r.Author] = true
		}
	}
	for _, r := range releases {
		if r.Revoked != "" && !hasTag[r.Author] && (isChosen[r.Author] || len(isChosen) == 0) {
			return r
		}
	}
	return authorlog.Release{}
}
