package retention

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// RevokedImage is an image on this node that its author revoked.
type RevokedImage struct {
	Ref    string `json:"ref"`
	Digest string `json:"digest"`
	Reason string `json:"reason"` // why it was revoked, as a sentence fragment
}

// maxRevoked bounds the result of [Collector.Revoked].
const maxRevoked = 100

// revokedCache caches the list of revoked local images. The longer the list took to build, the longer it is cached.
type revokedCache struct {
	mu      sync.Mutex
	all     []RevokedImage
	expires time.Time
}

// Revoked returns up to maxRevoked local images that their authors revoked, sorted by name.
func (gc *Collector) Revoked(ctx context.Context) ([]RevokedImage, error) {
	l := &gc.disk.revoked
	l.mu.Lock()
	defer l.mu.Unlock()
	began := time.Now()
	if began.Before(l.expires) {
		return l.all, nil
	}
	all := []RevokedImage{}
	for _, held := range gc.deps.Inventory.All() {
		ref, why, err := gc.revocationOf(ctx, held.Record.Infohash)
		if err != nil {
			return nil, fmt.Errorf("looking for revoked images: %w", err)
		}
		if why != "" {
			all = append(all, RevokedImage{ref, held.Record.Root.Digest.String(), why})
		}
	}
	slices.SortFunc(all, func(a, b RevokedImage) int { return cmp.Compare(a.Ref, b.Ref) })
	l.all, l.expires = all[:min(len(all), maxRevoked)], time.Now().Add(cacheTTLFactor*time.Since(began))
	return l.all, nil
}

// revocationOf returns an image's name and the reason if some author has revoked all their releases of it. Otherwise
// both are empty.
func (gc *Collector) revocationOf(ctx context.Context, infohash string) (ref, why string, err error) {
	places, err := gc.deps.Store.ReleasesOf(infohash)
	if err != nil {
		return "", "", err
	}
	stand, refs := map[ledger.AuthorID]bool{}, map[ledger.AuthorID][2]string{}
	var authors []ledger.AuthorID
	for _, at := range places {
		rec, err := gc.deps.Catalog.RecordAt(ctx, at)
		if err != nil {
			return "", "", err
		}
		if rec.Revoked == "" {
			stand[at.Author] = true
			continue
		}
		authors = append(authors, at.Author)
		refs[at.Author] = [2]string{gc.deps.Catalog.RefOf(rec.Author, rec.Repo, rec.Tag), rec.Revoked}
	}
	for _, author := range authors {
		if !stand[author] {
			return refs[author][0], refs[author][1], nil
		}
	}
	return "", "", nil
}
