package imagesearch

import (
	"context"
	"sync"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation/runs"
)

// maxShown limits two lists in an image's details: the peers that have the image, and the tags of its repository.
const maxShown = 100

// siblingTags returns all tags of the repository that release rec belongs to. If the repository was transferred, it
// returns the new owner's tags, or none if the new owner has no such repository.
func (x Service) siblingTags(rec index.Record) ([]string, error) {
	t, err := x.deps.Catalog.MovedTarget(rec.Ref())
	if err != nil {
		return nil, err
	}
	tags, err := x.deps.Catalog.Tags(t, "", maxShown)
	if api.IsNotFound(err) {
		return nil, nil
	}
	return tags, err
}

// Show returns the details of the image that text names, from the local catalog. The image is an author's release, or
// a shared or cached image of another registry.
func (x Service) Show(ctx context.Context, text string) (api.Shown, error) {
	rec, moved, err := x.Release(ctx, text)
	if api.IsNoRelease(err) {
		return x.showUnreleased(ctx, text, err)
	}
	if err != nil {
		return api.Shown{}, err
	}
	if err := x.deps.Catalog.Descriptions.Describe(&rec); err != nil {
		return api.Shown{}, err
	}
	ih, err := metainfo.ParseInfohash(rec.Infohash)
	if err != nil {
		return api.Shown{}, err
	}
	x.deps.Seeder.FindHolders(ctx, ih)
	s := api.Shown{
		Found:     x.releaseResult(ctx, rec),
		MediaType: rec.MediaType,
		Entry:     rec.Index,
		Revoked:   rec.Revoked,
		Moved:     moved,
		Holders:   x.deps.Seeder.HoldersOf(ih, maxShown),
	}
	head, err := x.deps.Ledger.Head(rec.Author)
	if err != nil {
		return api.Shown{}, err
	}
	s.LogSize, s.Behind = head.Size, x.deps.Catalog.Outdated(rec.Author)
	s.LooksLike = x.looksLike(ctx, rec)
	if s.Tags, err = x.siblingTags(rec); err != nil {
		return api.Shown{}, err
	}
	if err := x.askNetwork(ctx, &s, rec, ih); err != nil {
		return api.Shown{}, err
	}
	if s.Unwitnessed, err = x.deps.Validator.UnwitnessedReason(rec.Author, rec.Index); err != nil {
		return api.Shown{}, err
	}
	if s.Readme, err = x.deps.Documents.ReadmeRef(rec); err != nil {
		return api.Shown{}, err
	}
	if hold, ok := x.deps.Inventory.Get(ih); ok {
		for _, b := range hold.SignedMap().Blobs {
			s.Blobs = append(s.Blobs, x.deps.Catalog.DescribeBlob(b.Digest, b.Size, b.Infohash))
		}
	}
	return s, nil
}

// Release resolves an image name or magnet link to a release in the local ledger. It also returns the repository
// transfers that it followed.
func (x Service) Release(ctx context.Context, text string) (rec index.Record, moved []api.Move, err error) {
	x.deps.Syncer.RequireImage(ctx, text)
	t, err := x.deps.Catalog.MovedTarget(text)
	if err != nil {
		return rec, nil, err
	}
	records, err := x.deps.Catalog.LocalRecords(ctx, t)
	if err != nil {
		return rec, nil, err
	}
	if len(records) == 0 {
		if err := x.deps.Quotas.RefusalReason(t.Author); err != nil {
			return rec, nil, err
		}
		return rec, nil, x.deps.Catalog.NotFoundError(t)
	}
	x.deps.Quotas.Touch(records[0].Author, false)
	return records[0], t.Moved, nil
}

// sharedResult converts a shared upstream image to a search result, adding trust and local storage status.
func (x Service) sharedResult(ctx context.Context, name string, k *authorlog.KnownImage) api.Found {
	f := api.Found{
		Ref:         name,
		Title:       k.Title,
		Description: k.Description,
		Created:     k.Since,
		Shared:      k.View(name, x.deps.Seeder.ListedLinkTo),
	}
	if len(k.Said) == 0 {
		return f
	}
	f.Digest, f.Magnet, f.Size, f.Platforms = f.Shared.Digests[0].Digest, f.Shared.Digests[0].Magnet, k.Said[0].Size, k.Said[0].Platforms
	f.SignedBy = x.deps.Approver.SignedBy(ctx, name, k.Said[0].Digest)
	if ih, err := metainfo.ParseInfohash(k.Said[0].Infohash); err == nil {
		x.deps.LocalImages.FillLocalStatus(ih, &f)
	}
	return f
}

// showShared returns the details of a shared upstream image.
func (x Service) showShared(ctx context.Context, name string, k *authorlog.KnownImage) (s api.Shown, err error) {
	s.Found = x.sharedResult(ctx, name, k)
	if len(k.Said) == 0 {
		return s, nil
	}
	ih, err := metainfo.ParseInfohash(k.Said[0].Infohash)
	if err != nil {
		return s, err
	}
	x.deps.Seeder.FindHolders(ctx, ih)
	s.Holders = x.deps.Seeder.HoldersOf(ih, maxShown)
	if hold, ok := x.deps.Inventory.Get(ih); ok {
		s.MediaType = hold.Map.Image.MediaType
		for _, b := range hold.SignedMap().Blobs {
			s.Blobs = append(s.Blobs, x.deps.Catalog.DescribeBlob(b.Digest, b.Size, b.Infohash))
		}
	}
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return s, err
	}
	rec := index.Record{Digest: k.Said[0].Digest, Infohash: k.Said[0].Infohash, Repo: ref.Repository()}
	return s, x.askNetwork(ctx, &s, rec, ih)
}

// standingOf returns the score of r's repository, which rates how reliably its images ran for people, or nil if it has
// none. It omits the individual reports.
func (x Service) standingOf(r index.Record) *runs.Standing {
	s, _ := x.deps.Rater.Of(r.Author, r.Repo)
	if s == nil {
		return nil
	}
	return &runs.Standing{Score: s.Score, People: s.People}
}

// askNetwork adds to s what others say about image ih, and whether a holder answers.
func (x Service) askNetwork(ctx context.Context, s *api.Shown, r index.Record, ih metainfo.Infohash) error {
	var probe sync.WaitGroup
	if r.Revoked == "" { // nobody serves a revoked image
		probe.Go(func() { x.deps.Fetcher.ProbeHolders(ctx, r.Author, ih, r.Digest) })
	}
	err := x.showReputation(ctx, s, r, ih)
	probe.Wait()
	x.deps.LocalImages.FillLocalStatus(ih, &s.Found)
	return err
}

// showReputation adds the opinions of image ih to s, and the reliability scores of the image and of its author.
func (x Service) showReputation(ctx context.Context, s *api.Shown, r index.Record, ih metainfo.Infohash) error {
	complete, err := x.deps.Rater.AwaitOpinions(ctx, ih)
	if err != nil {
		return err
	}
	s.OpinionsIncomplete = !complete
	s.Standing, s.AuthorStanding = x.deps.Rater.Of(r.Author, r.Repo)
	s.Opinions, err = x.deps.Catalog.OpinionsWith(r, x.deps.Approver.People(), x.deps.Rater.RemoteEntries())
	return err
}
