package answers

import (
	"context"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/internal/logs"
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation/runs"
)

// maxShown bounds the holders, and the tags, that are told of an image.
const maxShown = 100

// tagsBeside are the tags of a release's repository; none where its name moved on.
func (x Images) tagsBeside(rec index.Record) ([]string, error) {
	t, err := x.Catalog.MovedTarget(rec.Ref())
	if err != nil {
		return nil, err
	}
	tags, err := x.Catalog.Tags(t, "", maxShown)
	if problem.NotFound(err) {
		return nil, nil
	}
	return tags, err
}

// Show describes one image whole, from what this node knows.
func (x Images) Show(ctx context.Context, text string) (logs.Shown, error) {
	rec, moved, err := x.Release(ctx, text)
	if problem.NoRelease(err) {
		if name, k, serr := x.Catalog.Shares.Asked(ctx, x.Approval.People(), text); serr == nil {
			return x.showShared(ctx, name, k)
		}
	}
	if err != nil {
		return logs.Shown{}, err
	}
	ih, err := metainfo.ParseInfohash(rec.Infohash)
	if err != nil {
		return logs.Shown{}, err
	}
	x.Seeding.SeekHolders(ctx, ih)
	s := logs.Shown{Found: x.found(rec), MediaType: rec.MediaType, Entry: rec.Index, Revoked: rec.Revoked, Moved: moved, Holders: x.Seeding.HoldersOf(ih, maxShown)}
	head, err := x.Ledger.Head(rec.Author)
	if err != nil {
		return logs.Shown{}, err
	}
	s.LogSize = head.Size
	if s.Tags, err = x.tagsBeside(rec); err != nil {
		return logs.Shown{}, err
	}
	if s.Opinions, err = x.Catalog.OpinionsOf(rec, x.Approval.People()); err != nil {
		return logs.Shown{}, err
	}
	if err := x.showStanding(&s, rec); err != nil {
		return logs.Shown{}, err
	}
	if s.Unwitnessed, err = x.Trust.Unwitnessed(rec.Author, rec.Index); err != nil {
		return logs.Shown{}, err
	}
	if s.Readme, err = x.Documents.Shown(rec); err != nil {
		return logs.Shown{}, err
	}
	if hold, ok := x.Seeding.Holdings.Here(ih); ok {
		for _, b := range hold.Signed().Blobs {
			s.Blobs = append(s.Blobs, x.Catalog.ShownBlob(b.Digest, b.Size, b.Infohash))
		}
	}
	return s, nil
}

// Release finds the release that a target is, in the ledger that is here.
func (x Images) Release(ctx context.Context, text string) (rec index.Record, moved []logs.Move, err error) {
	t, err := x.Catalog.MovedTarget(text)
	if err != nil {
		return rec, nil, err
	}
	records, err := x.Catalog.RecordsHere(ctx, t)
	if err != nil {
		return rec, nil, err
	}
	if len(records) == 0 {
		if err := x.Quotas.WhyNot(t.Author); err != nil {
			return rec, nil, err
		}
		return rec, nil, x.Catalog.Absent(t)
	}
	x.Quotas.Use(records[0].Author, false)
	return records[0], t.Moved, nil
}

// foundShared writes an image of another registry as this user sees it.
func (x Images) foundShared(name string, k *logs.KnownImage) logs.Found {
	f := logs.Found{Ref: name, Title: k.Title, Description: k.Description, Created: k.Since, Shared: k.Tell(name, x.Seeding.LinkTo)}
	if len(k.Said) == 0 {
		return f
	}
	f.Digest, f.Magnet, f.Size, f.Platforms = f.Shared.Digests[0].Digest, f.Shared.Digests[0].Magnet, k.Said[0].Size, k.Said[0].Platforms
	if ih, err := metainfo.ParseInfohash(k.Said[0].Infohash); err == nil {
		x.Seeding.TellHere(ih, &f)
	}
	return f
}

// showShared describes an image of another registry whole.
func (x Images) showShared(ctx context.Context, name string, k *logs.KnownImage) (s logs.Shown, err error) {
	s.Found = x.foundShared(name, k)
	if len(k.Said) == 0 {
		return s, nil
	}
	ih, err := metainfo.ParseInfohash(k.Said[0].Infohash)
	if err != nil {
		return s, err
	}
	x.Seeding.SeekHolders(ctx, ih)
	s.Holders = x.Seeding.HoldersOf(ih, maxShown)
	if hold, ok := x.Seeding.Holdings.Here(ih); ok {
		s.MediaType = hold.Map.Image.MediaType
		for _, b := range hold.Signed().Blobs {
			s.Blobs = append(s.Blobs, x.Catalog.ShownBlob(b.Digest, b.Size, b.Infohash))
		}
	}
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return s, err
	}
	rec := index.Record{Digest: k.Said[0].Digest, Infohash: k.Said[0].Infohash, Repo: ref.Repository()}
	if s.Opinions, err = x.Catalog.OpinionsOf(rec, x.Approval.People()); err != nil {
		return s, err
	}
	return s, x.showStanding(&s, rec)
}

// standingOf is how an image stands, without who says so.
func (x Images) standingOf(r index.Record) *runs.Standing {
	s, _ := x.Standing.Of(r.Author, r.Repo)
	if s == nil {
		return nil
	}
	return &runs.Standing{Score: s.Score, People: s.People}
}

// showStanding tells how an image stands, and its author, with each person's part.
func (x Images) showStanding(s *logs.Shown, r index.Record) error {
	if ih, err := metainfo.ParseInfohash(r.Infohash); err == nil {
		x.Standing.Seek(ih)
	}
	if err := x.Standing.Settle(); err != nil {
		return err
	}
	s.Standing, s.AuthorStanding = x.Standing.Of(r.Author, r.Repo)
	return nil
}
