package authorlog

import (
	"context"
	"errors"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// MayServe reports whether the local image ih may be served to others. It may if at least one log entry that releases
// or shares it passes validation.
func (j *Validator) MayServe(ctx context.Context, ih metainfo.Infohash) bool {
	old, known, epoch := j.Verdicts.get(ih)
	if known && (j.Rule.MaxAge == 0 || j.deps.Clock.Now().Sub(old.at).Abs() < verdictTTL) {
		return old.ok
	}
	v, err := j.computeVerdict(ctx, ih)
	if err != nil {
		j.log.Warn("cannot check whether an image may be served", "infohash", ih, "err", err)
		return false
	}
	if len(v.authors) > 0 { // otherwise its entries may still await indexing, and no author's would invalidate it
		j.Verdicts.set(ih, v, epoch)
	}
	return v.ok
}

// authorizingEntries returns the log entries that could permit serving an image: its releases, then this node's share,
// then other shares.
func (j *Validator) authorizingEntries(ih metainfo.Infohash) ([]store.EntryAt, error) {
	var all []store.EntryAt
	everyAuthor := func(ledger.AuthorID) bool { return true } // the only valid release may be the oldest
	releases, err := releasesOfDigest(j.deps.Store, digest.Digest(ih.String()), everyAuthor)
	for _, at := range releases {
		all = append(all, store.EntryAt(at))
	}
	for _, author := range []ledger.AuthorID{j.deps.Me.ID, ""} {
		shares, serr := j.deps.Store.Shares(ih.String(), author, 1)
		all, err = append(all, shares...), errors.Join(err, serr)
	}
	return all, err
}

// Rejection returns a RejectedError that explains why an image may not be served, based on its last release or share.
// It returns nil if that entry is accepted or there is none.
func (j *Validator) Rejection(ctx context.Context, ih metainfo.Infohash) error {
	places, err := j.authorizingEntries(ih)
	if err != nil || len(places) == 0 {
		return err
	}
	last := places[len(places)-1]
	p, err := j.deps.Ledger.Prove(ctx, last.Author, last.Index)
	if err != nil {
		return err
	}
	v := j.Verdict(ctx, ledger.Claim{Proved: p, Infohash: ih.String()})
	if v.Accepted {
		return nil
	}
	return &api.RejectedError{Verdict: v}
}

// computeVerdict checks the releases and shares of an image until it finds one that is accepted.
func (j *Validator) computeVerdict(ctx context.Context, ih metainfo.Infohash) (cachedVerdict, error) {
	v := cachedVerdict{at: j.deps.Clock.Now()}
	places, err := j.authorizingEntries(ih)
	if err != nil {
		return v, err
	}
	for _, at := range places {
		v.ok, v.repo, err = j.acceptsStored(ctx, at, ih)
		if errors.Is(err, ledger.ErrNotFound) {
			continue // the entry belongs to an abandoned history
		}
		if err != nil {
			return v, err
		}
		if !slices.Contains(v.authors, at.Author) {
			v.authors = append(v.authors, at.Author)
		}
		if v.ok {
			break
		}
	}
	return v, ctx.Err()
}

// acceptsStored reports whether [Validator.Verdict] accepts the stored entry at for the image ih. repo is as in
// [cachedVerdict].
//
// The entry's signature and its place in the log were verified before it was stored. Proving them again would take
// most of a keeper's start, so that is done only if witnesses are required or something is wrong with the log.
func (j *Validator) acceptsStored(
	ctx context.Context, at store.EntryAt, ih metainfo.Infohash,
) (ok bool, repo string, _ error) {
	needsProof := j.Rule.Required || j.IsFrozen(at.Author) || j.HasRejectedHead(at.Author) || j.LostEntries(at.Author) != ""
	if !needsProof {
		e, revoked, err := ReadEntry(j.deps.Ledger, at)
		if err == nil {
			r := ReleaseIn(e)
			if revoked != "" || r == nil || r.Infohash != ih.String() || j.Blocks.OfEntry(e) != nil {
				return false, "", nil
			}
			return true, r.Repo, nil
		}
	}
	p, err := j.deps.Ledger.Prove(ctx, at.Author, at.Index)
	if err != nil {
		return false, "", err
	}
	return j.Verdict(ctx, ledger.Claim{Proved: p, Infohash: ih.String()}).Accepted, "", nil
}

// Invalidate drops all cached verdicts. Call it after any event that may change whether an image can be served.
func (j *Validator) Invalidate() {
	j.Verdicts.Invalidate()
}

// InvalidateAuthor drops the cached verdicts on one author's images, for example after new cosignatures.
func (j *Validator) InvalidateAuthor(author ledger.AuthorID) {
	j.Verdicts.invalidateAuthor(author)
}

// maxRevokedEntries limits the entries that InvalidateImage reads, because any stranger's revocation causes this work.
const maxRevokedEntries = 64

// InvalidateImage drops the cached verdicts that author's revocation of the image d may have changed: those on her
// releases and shares of it.
func (j *Validator) InvalidateImage(author ledger.AuthorID, d digest.Digest) {
	places, shareErr := j.deps.Store.Shares(d.String(), author, maxRevokedEntries+1)
	releases, err := j.deps.Store.ReleasesOfDigestBy(d, author)
	for _, at := range releases {
		places = append(places, store.EntryAt(at))
	}
	if err != nil || shareErr != nil || len(places) > maxRevokedEntries {
		j.InvalidateAuthor(author)
		return
	}
	var images []metainfo.Infohash
	for _, at := range places {
		e, _, err := ReadEntry(j.deps.Ledger, at)
		if err != nil || ReleaseIn(e) == nil {
			j.InvalidateAuthor(author)
			return
		}
		ih, _ := metainfo.ParseInfohash(ReleaseIn(e).Infohash) // the ledger has checked it
		images = append(images, ih)
	}
	j.Verdicts.invalidateImages(images)
}
