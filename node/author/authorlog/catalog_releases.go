package authorlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// A Release is a release in a local log, with its status.
type Release struct {
	index.Record
	IsCurrent bool // its tag was not released again
	IsKnown   bool // the user is its author, or has named or trusts her

	entry *ledger.Entry // nil if the release was found by its tag alone
}

// Releases returns the releases in the local logs that t can mean, best first. It is the resolver for all names,
// digests and links. An empty result is not an error.
//
//   - A tag means its latest release, even if that is revoked.
//   - A link means the release that it names, if the author signed that name for its image.
//   - Other links, and digests, mean any release of the image.
//   - TAG@DIGEST means that tag's releases of the image. If only another tag's revocation has ended them, it also means
//     the repository's valid releases of the image, as it does in a pull.
//
// Valid releases come first. Among them, the order is: the link's name, known authors, current tags, newer entries. If
// the repository's current owner has no match, the previous owners are tried.
func (c *Catalog) Releases(ctx context.Context, t Target) ([]Release, error) {
	all, err := c.releasesOfAnyOwner(ctx, t)
	if err != nil || !t.IsPinnedTag() || len(all) == 0 || all[0].Revoked == "" {
		return all, err
	}
	substitutes, err := c.substitutesFor(ctx, t, all)
	return append(substitutes, all...), err
}

// substitutesFor returns the valid releases of the image of t, unless all of t's releases were revoked themselves.
func (c *Catalog) substitutesFor(ctx context.Context, t Target, revoked []Release) ([]Release, error) {
	t.Ref.Tag = ""
	for _, r := range revoked {
		isRevokedItself, err := c.deps.Ledger.IsRevokedItself(r.entry)
		if err != nil {
			return nil, err
		}
		if !isRevokedItself {
			all, err := c.releasesOfAnyOwner(ctx, t)
			return slices.DeleteFunc(all, func(r Release) bool { return r.Revoked != "" }), err
		}
	}
	return nil, nil
}

// ResolvePinned returns the release that the tag and digest of rec mean together. That is rec unless it is revoked.
func (c *Catalog) ResolvePinned(ctx context.Context, rec index.Record) (index.Record, error) {
	if rec.Revoked == "" {
		return rec, nil
	}
	all, err := c.Releases(ctx, Target{Author: rec.Author, Ref: image.Ref{Repo: rec.Repo, Tag: rec.Tag, Digest: rec.Digest}})
	if err != nil || len(all) == 0 {
		return rec, err
	}
	return all[0].Record, nil
}

func (c *Catalog) releasesOfAnyOwner(ctx context.Context, t Target) ([]Release, error) {
	if len(t.owners) == 0 {
		return c.releasesOfOwner(ctx, t)
	}
	for _, t.Author = range t.owners {
		if all, err := c.releasesOfOwner(ctx, t); err != nil || len(all) > 0 {
			return all, err
		}
	}
	return nil, nil
}

// LocalRecords returns the records of [Catalog.Releases].
func (c *Catalog) LocalRecords(ctx context.Context, t Target) (records []index.Record, _ error) {
	all, err := c.Releases(ctx, t)
	for _, r := range all {
		records = append(records, r.Record)
	}
	return records, err
}

func (c *Catalog) releasesOfOwner(ctx context.Context, t Target) ([]Release, error) {
	if t.IsByTag() {
		rec, err := c.Resolve(ctx, t.Author, t.Ref.Repo, t.Ref.Tag)
		if api.IsNotFound(err) {
			return nil, nil
		}
		rec.Revoked = cmp.Or(rec.Revoked, c.MovedAfterFork(ctx, rec))
		isKnown, trustErr := c.Trusts(rec.Author)
		return []Release{{Record: rec, IsCurrent: true, IsKnown: isKnown}}, cmp.Or(err, trustErr)
	}
	all, err := c.releasesOfImage(ctx, t)
	if err != nil {
		return nil, err
	}
	hasName := map[ledger.AuthorID]bool{}
	for i, r := range all {
		hasName[r.Author] = hasName[r.Author] || t.ShowsName(r.name())
		if all[i].IsKnown, err = c.Trusts(r.Author); err != nil {
			return nil, err
		}
	}
	all = slices.DeleteFunc(all, func(r Release) bool { return hasName[r.Author] && !t.ShowsName(r.name()) })
	slices.SortStableFunc(all, func(a, b Release) int {
		return cmp.Or(
			trueFirst(a.Revoked == "", b.Revoked == ""),
			trueFirst(hasName[a.Author], hasName[b.Author]),
			trueFirst(a.IsKnown, b.IsKnown),
			trueFirst(a.IsCurrent, b.IsCurrent),
		)
	})
	return all, nil
}

func (r Release) name() string { return r.Repo + ":" + r.Tag }

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// releasesOfImage returns the releases of t's link or digest with t's author, repository and tag, where those are set.
func (c *Catalog) releasesOfImage(ctx context.Context, t Target) (all []Release, err error) {
	var places []store.ReleaseAt
	key := cmp.Or(digest.Digest(t.Infohash()), t.Ref.Digest) // the store indexes both alike
	if t.Author != "" {                                      // strangers' copies must not use up the store's limit
		places, err = c.deps.Store.ReleasesOfDigestBy(key, t.Author)
	} else {
		places, err = c.ReleasesOfDigest(key, c.likelyAuthors(t))
	}
	if err != nil {
		return nil, err
	}
	for _, at := range places {
		r, err := c.releaseAt(ctx, at)
		if err != nil {
			return nil, err
		}
		if (t.Ref.Repo == "" || r.Repo == t.Ref.Repo) && (t.Ref.Tag == "" || r.Tag == t.Ref.Tag) {
			r.IsCurrent = r.IsCurrent && c.MovedAfterFork(ctx, r.Record) == ""
			all = append(all, r)
		}
	}
	return all, nil
}

// maxNamesakes limits the strangers of whom all releases of an image are read, because they have its link's name.
const maxNamesakes = 4

// likelyAuthors returns a filter for the authors that t, which names none, may mean: known authors, and the first few
// strangers who have released the name in its link.
func (c *Catalog) likelyAuthors(t Target) func(ledger.AuthorID) bool {
	namesakes := map[ledger.AuthorID]bool{}
	return func(author ledger.AuthorID) bool {
		isKnown, _ := c.Trusts(author) // releasesOfOwner reports errors
		if !isKnown && t.Magnet != nil && len(namesakes) < maxNamesakes {
			repo, tag, _ := strings.Cut(t.Magnet.Name, ":")
			if _, err := c.deps.Ledger.Tagged(author, repo, tag); err == nil {
				namesakes[author] = true
			}
		}
		return isKnown || namesakes[author]
	}
}

// maxImageReleases is the length from which the store may have cut its list of all authors' releases of an image.
const maxImageReleases = 1000

// ReleasesOfDigest returns the releases of an image, sorted by author and then newest first. It has all releases of the
// authors that needsAll selects, and a limited number of the others'.
func (c *Catalog) ReleasesOfDigest(d digest.Digest, needsAll func(ledger.AuthorID) bool) ([]store.ReleaseAt, error) {
	return releasesOfDigest(c.deps.Store, d, needsAll)
}

// releasesOfDigest implements [Catalog.ReleasesOfDigest]. d may also be an infohash, which the store indexes alike.
func releasesOfDigest(s *store.Store, d digest.Digest, needsAll func(ledger.AuthorID) bool) ([]store.ReleaseAt, error) {
	limited, err := s.ReleasesOfDigest(d)
	if err != nil || len(limited) < maxImageReleases {
		return limited, err
	}
	var all []store.ReleaseAt
	for i, at := range limited {
		switch {
		case !needsAll(at.Author):
			all = append(all, at)
		case i == 0 || limited[i-1].Author != at.Author:
			complete, err := s.ReleasesOfDigestBy(d, at.Author)
			if err != nil {
				return nil, err
			}
			all = append(all, complete...)
		}
	}
	return all, nil
}

// Resolve returns the release that author/repo:tag points to, or ErrNotFound. It reads the ledger, which may be ahead
// of the index. A revoked release is returned with the reason.
func (c *Catalog) Resolve(ctx context.Context, author ledger.AuthorID, repo, tag string) (index.Record, error) {
	at, err := c.deps.Ledger.Tagged(author, repo, tag)
	if errors.Is(err, ledger.ErrNotFound) {
		return c.voidRelease(ctx, author, repo, tag)
	}
	if err != nil {
		return index.Record{}, err
	}
	return c.RecordAt(ctx, store.ReleaseAt{Author: author, Index: at})
}

// voidRelease returns the last release of a tag that the ledger has dropped, because a recovery of the author's keys
// made its releases void. It returns ErrNotFound for a tag that never existed. The search index remembers such tags. The
// part of the log that it lacks is read, but only if the author's keys have changed.
func (c *Catalog) voidRelease(ctx context.Context, author ledger.AuthorID, repo, tag string) (index.Record, error) {
	changes, err := c.deps.Ledger.KeyChanges(author)
	if err != nil || changes == 0 || c.Lag().Total == 0 {
		return c.deps.Index.Resolve(author, repo, tag)
	}
	var last *ledger.Entry
	err = c.deps.Ledger.EntriesOf(ctx, author, c.deps.Index.Applied()[author], func(e *ledger.Entry) error {
		if e.Release != nil && e.Release.Repo == repo && e.Release.Tag == tag {
			last = e
		}
		return nil
	})
	if err != nil {
		return index.Record{}, err
	}
	if last == nil {
		return c.deps.Index.Resolve(author, repo, tag)
	}
	return c.RecordAt(ctx, store.ReleaseAt{Author: author, Index: last.Index})
}

// RecordAt reads a release from the ledger and returns it as an index record.
func (c *Catalog) RecordAt(ctx context.Context, at store.ReleaseAt) (index.Record, error) {
	r, err := c.releaseAt(ctx, at)
	return r.Record, err
}

func (c *Catalog) releaseAt(ctx context.Context, at store.ReleaseAt) (Release, error) {
	leaves, err := c.deps.Ledger.Range(ctx, at.Author, at.Index, at.Index+1, peers.MaxPage)
	if err != nil {
		return Release{}, err
	}
	e, err := ledger.DecodeEntry(at.Author, at.Index, leaves[0])
	if err != nil {
		return Release{}, err
	}
	if e.Release == nil { // the history was replaced since the caller found at
		return Release{}, fmt.Errorf("%w: entry %d of %s is not a release", api.ErrNotFound, at.Index, at.Author)
	}
	rec := index.RecordOf(e)
	standing, err := c.deps.Ledger.Standing(e)
	rec.Revoked = standing.Revoked
	return Release{Record: rec, IsCurrent: standing.Latest == e.Index, entry: e}, err
}

// MovedAfterFork returns an explanation if rec is the last valid release of a tag that a history of its frozen log has
// moved, and otherwise "". Such a tag means no image.
func (c *Catalog) MovedAfterFork(ctx context.Context, rec index.Record) string {
	if !c.deps.Validator.IsFrozen(rec.Author) {
		return ""
	}
	p, _ := c.deps.Ledger.Prove(ctx, rec.Author, rec.Index) // without a proof, the verdict says nothing of the tag
	for _, r := range c.deps.Ledger.Verdict(ctx, ledger.Claim{Proved: p, Tagged: true}).Reasons {
		if r.Rule == ledger.RuleLatest && !r.OK {
			return "the tag moved after the point at which its author's log is frozen"
		}
	}
	return ""
}

// LacksLinkName reports whether t is a link whose author's stored log has its image only under other names. The link
// may then be newer than that copy of the log.
func (c *Catalog) LacksLinkName(ctx context.Context, t Target) bool {
	if t.Magnet == nil || t.Author == "" || !strings.Contains(t.Magnet.Name, ":") {
		return false
	}
	all, _ := c.Releases(ctx, t) // a later read of the release reports errors
	return len(all) > 0 && !t.ShowsName(all[0].name())
}
