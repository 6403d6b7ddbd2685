package authorlog

import (
	"context"
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/descriptions"
	"github.com/dockchains/dockchain/node/store"
)

// describedLedger makes the search index store the titles and descriptions that releases inherit.
type describedLedger struct {
	*ledger.Ledger
	*descriptions.Finder
}

// indexDescribed adds entries to the search index, after the releases from which they take an inherited text away.
func (c *Catalog) indexDescribed(entries []*ledger.Entry) error {
	var outdated []*ledger.Entry
	for repo, at := range c.revokedIn(entries) {
		more, err := c.outdatedReleases(repo, at)
		if err != nil {
			return err
		}
		outdated = append(outdated, more...)
	}
	return c.deps.Index.Apply(describedLedger{c.deps.Ledger, c.Descriptions}, append(outdated, entries...)...)
}

// revokedIn returns the repositories in which entries revoke an image, each with the last such entry's index. Revoking
// a tag ends no text. After other revocations, the search index checks all releases by itself.
func (c *Catalog) revokedIn(entries []*ledger.Entry) map[index.Repo]uint64 {
	repos := map[index.Repo]uint64{}
	for _, e := range entries {
		if r, ok := e.Statement.(*ledger.Revoke); ok && r.Digest != "" {
			for _, rec := range c.ReleasesBy(e.Author, r.Digest) {
				repos[index.Repo{Author: e.Author, Name: rec.Repo}] = e.Index
			}
		}
	}
	return repos
}

// TextsHold reports whether author has a release of image whose texts hold. The image's README needs one, because a
// cancelled publish may have signed a README, but no release.
func (c *Catalog) TextsHold(author ledger.AuthorID, image digest.Digest) (bool, error) {
	places, err := c.deps.Store.ReleasesOfDigestBy(image, author)
	if err != nil {
		return false, err
	}
	for _, at := range places[:min(len(places), maxImageReleases)] {
		e, _, err := c.EntryAt(store.EntryAt(at))
		if api.IsNotFound(err) || (err == nil && e.Release == nil) {
			continue // the history was replaced, and is indexed again
		}
		if err != nil {
			return false, err
		}
		why, err := c.deps.Ledger.TextsEnded(e)
		if why == "" {
			return err == nil, err
		}
	}
	return false, nil
}

// ReleasesBy returns author's releases of an image, newest first. It leaves out those that cannot be read.
func (c *Catalog) ReleasesBy(author ledger.AuthorID, image digest.Digest) (all []index.Record) {
	places, err := c.deps.Store.ReleasesOfDigestBy(image, author)
	if err != nil {
		c.log.Warn("cannot read the releases of an image", "digest", image, "err", err)
	}
	for _, at := range places[:min(len(places), maxImageReleases)] { // any stranger's revocation causes this work
		if rec, err := c.RecordAt(context.Background(), at); err == nil {
			all = append(all, rec)
		}
	}
	return all
}

// outdatedReleases returns the releases of repo before the entry end that are indexed with another title or description
// than they have now.
func (c *Catalog) outdatedReleases(repo index.Repo, end uint64) (outdated []*ledger.Entry, _ error) {
	orphans, err := c.Descriptions.Orphans(repo, end)
	if err != nil && !api.IsNotFound(err) {
		return nil, err
	}
	for _, at := range orphans {
		e, _, err := c.EntryAt(store.EntryAt{Author: repo.Author, Index: at})
		if api.IsNotFound(err) || (err == nil && e.Release == nil) {
			continue // the history was replaced, and is indexed again
		}
		if err != nil {
			return nil, err
		}
		old, err := c.deps.Index.Resolve(repo.Author, repo.Name, e.Release.Tag)
		if errors.Is(err, index.ErrNotFound) || (err == nil && old.Index != at) {
			continue
		}
		if err != nil {
			return nil, err
		}
		now := index.RecordOf(e)
		if err := c.Descriptions.Describe(&now); err != nil {
			return nil, err
		}
		if now.Title != old.Title || now.Description != old.Description {
			outdated = append(outdated, e)
		}
	}
	return outdated, nil
}
