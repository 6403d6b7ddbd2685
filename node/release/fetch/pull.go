package fetch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// TrackPull adds req to the node's list of recent pulls and returns the new entry. It returns nil if req only inspects
// the image (req.Peek).
func (f *Fetcher) TrackPull(req transfers.PullRequest, repo string) *transfers.TrackedPull {
	if req.Peek {
		return nil
	}
	return f.deps.Transfers.PullList.Begin(req, repo)
}

// RecordResolved stores the outcome of resolving req's image name, got or err, in o, the request's entry in the list
// of recent pulls. A successful request that only inspects the image is recorded as a tag lookup.
func (f *Fetcher) RecordResolved(
	req transfers.PullRequest, repo string, o *transfers.TrackedPull, got transfers.Pulled, err error,
) {
	if req.Peek && err == nil {
		f.deps.Transfers.PullList.RecordTagLookup(req, repo, got.Root.Digest)
	}
	f.deps.Transfers.PullList.SetResolved(o, got, err)
}

// PullReleased resolves a registry client's pull of an image that an author released. It returns once the manifests
// are stored and the release is validated. The client then streams the layers through OpenReleased. When the layers
// are complete they are verified against the release, and an image that fails is no longer kept, seeded or served.
//
// Concurrent pulls of an image share one download, which continues for a while after the last client leaves.
func (f *Fetcher) PullReleased(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error) {
	t, err := f.deps.Catalog.ParseTarget(req.Target)
	if err != nil {
		return transfers.Pulled{}, err
	}
	repo := authorlog.RepoName(t)
	o := f.TrackPull(req, repo)
	endPhase := f.deps.Transfers.PullList.StartPhase(o, transfers.PhaseResolve)
	f.deps.Syncer.AskKeeperIfStale(ctx, t.Author)
	got, err := f.pullOrFallBack(ctx, req, t, o)
	endPhase()
	got.OutdatedLog = f.deps.Catalog.Outdated(t.Author)
	hasOutage := got.OutdatedLog != "" && f.deps.Catalog.Behind(t.Author) == ""
	if hasOutage && errors.Is(err, api.ErrTimeout) { // nobody sends a revoked image, and a 404 would hide the reason
		err = fmt.Errorf("%w whether the image is revoked: %s; %w", api.ErrUnchecked, got.OutdatedLog, err)
	}
	f.RecordResolved(req, repo, o, got, err)
	return got, err
}

// pullLatest resolves an image name to its current release and fetches the manifests. It retries if a newer release
// replaces the one being pulled. o collects the pull's statistics.
func (f *Fetcher) pullLatest(
	ctx context.Context, req transfers.PullRequest, t authorlog.Target, o *transfers.TrackedPull,
) (image.Descriptor, error) {
	for superseded := 0; ; superseded++ {
		root, err := f.pullCurrent(ctx, req, t, o)
		if superseded == api.MaxSupersededRetries || !api.IsSuperseded(err) {
			return root, err
		}
	}
}

// pullCurrent resolves a name to its current release and fetches the manifests. Layers are downloaded only when the
// client requests them. o collects the pull's statistics.
func (f *Fetcher) pullCurrent(
	ctx context.Context, req transfers.PullRequest, t authorlog.Target, o *transfers.TrackedPull,
) (image.Descriptor, error) {
	if d, ok := f.localDocument(ctx, t); ok && f.isInValidRelease(ctx, t) && f.canDeliver(t) {
		if err := req.Approve(ctx, d); err != nil {
			return image.Descriptor{}, err
		}
		f.recordPullSource(o, authorlog.RepoName(t), d.Digest)
		return d, nil
	}
	asked := t
	c, t, err := f.findToPull(ctx, t)
	if err != nil {
		return f.pullChildManifest(ctx, req, asked, o, err)
	}
	if t.IsByTag() { // clients resolve the tag, then pull by digest
		defer f.deps.LocalImages.RecordName(c.NamedImage)
	}
	if root, held, err := f.localRoot(ctx, t, c); held || err != nil {
		if err == nil {
			err = req.Approve(ctx, root)
		}
		f.deps.Transfers.PullList.Update(o, func(o *transfers.TrackedPull) {
			if held && o.FromDisk+o.FromPeers == 0 {
				o.FromDisk = c.Release.Size
				o.AddReason("it was already here")
			}
		})
		return root, err
	}
	s, err := f.preview(ctx, t, c)
	if err != nil {
		return image.Descriptor{}, err
	}
	s.recordRequest(t)
	if err := req.Approve(ctx, c.root()); err != nil {
		return image.Descriptor{}, err
	}
	s.recordRequest(asked) // the client's name, which differs if the repository was transferred
	s.addPull(o)
	f.deps.Quotas.Touch(c.Author, true) // a client that has the layers runs the image without any download
	return c.root(), nil
}

// findToPull returns a valid release of t. It also returns t, updated if its repository was transferred to another
// author.
func (f *Fetcher) findToPull(ctx context.Context, t authorlog.Target) (*Candidate, authorlog.Target, error) {
	stall, ctx := transfers.NewStall(ctx, f.deps.Transfers.PullConfig.Patience, api.ErrTimeout)
	defer stall.Cancel(nil)
	defer f.deps.Syncer.OnLogProgress(t, stall.Progressed)()
	defer f.deps.Transfers.Priority.Foreground()()
	t, err := f.followRemoteMoves(ctx, t)
	for err == nil {
		var c *Candidate
		c, err = f.Find(ctx, t)
		if next, moved := f.followNewMoves(ctx, t, err); moved {
			t, err = next, nil
			continue
		}
		if err == nil {
			return c, t, nil
		}
	}
	return nil, t, transfers.StallError(ctx, err)
}

// localRoot returns the root descriptor of c and true if the complete image is local. It fails if the release is not
// valid for that content.
func (f *Fetcher) localRoot(ctx context.Context, t authorlog.Target, c *Candidate) (image.Descriptor, bool, error) {
	ih, err := metainfo.ParseInfohash(c.Release.Infohash)
	if err != nil {
		return image.Descriptor{}, false, err
	}
	held, ok := f.deps.Seeder.UseIntact(ctx, ih)
	if !ok || held.Map.Image.Digest != c.Release.Image.Digest {
		return image.Descriptor{}, false, nil
	}
	if err := f.checkFirstUse(ctx, t, c); err != nil {
		return image.Descriptor{}, false, err
	}
	claim := t.Claim(c.proved)
	claim.Content = &ledger.Content{Digest: held.Map.Image.Digest, Infohash: ih.String()}
	if v := f.deps.Witnesses.Verdict(ctx, &claim); !v.Accepted {
		return image.Descriptor{}, false, &api.RejectedError{Ref: t.Text, Verdict: v}
	}
	f.deps.Quotas.Touch(c.Author, true)
	return seed.RootOf(held.Map), true, nil
}

// localDocument returns the descriptor of the manifest that t names by digest, if it belongs to an image whose
// manifests this node has fetched. This finds the per-platform manifests of an index, which have no release of their
// own.
func (f *Fetcher) localDocument(ctx context.Context, t authorlog.Target) (image.Descriptor, bool) {
	if t.Magnet != nil || t.Ref.Digest == "" {
		return image.Descriptor{}, false
	}
	file, err := f.OpenReleased(ctx, self, authorlog.RepoName(t), t.Ref.Digest, true)
	if err != nil {
		return image.Descriptor{}, false
	}
	defer file.Close()
	if file.Size() > image.MaxManifest {
		return image.Descriptor{}, false
	}
	b, err := io.ReadAll(file)
	if err != nil || t.Ref.Digest.Algorithm().FromBytes(b) != t.Ref.Digest {
		return image.Descriptor{}, false
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return image.Descriptor{}, false
	}
	return image.Descriptor{MediaType: doc.MediaType, Digest: t.Ref.Digest, Size: int64(len(b))}, true
}

// isInValidRelease reports whether the manifest that t names by digest is part of an unrevoked release in t's
// repository, and is not revoked itself. It may be on this node for another repository's sake.
func (f *Fetcher) isInValidRelease(ctx context.Context, t authorlog.Target) bool {
	images := slices.Clone(f.deps.Inventory.WithBlob(t.Ref.Digest))
	if s, ok := f.previews.find(authorlog.RepoName(t), t.Ref.Digest); ok {
		if ih, err := metainfo.ParseInfohash(s.torrents.Infohash); err == nil {
			images = append(images, ih)
		}
	}
	t, err := f.deps.Catalog.FollowMoves(t)
	why, _ := f.deps.Ledger.DigestRevocation(t.Author, t.Ref.Digest) // without the log, no release is found below
	return err == nil && why == "" && slices.ContainsFunc(images, func(ih metainfo.Infohash) bool {
		t.Magnet = &metainfo.Magnet{Infohash: ih}
		all, err := f.deps.Catalog.Releases(ctx, t)
		return err == nil && len(all) > 0 && all[0].Revoked == ""
	})
}

// recordPullSource records, in the statistics of pull o, where the image with manifest d comes from. A stored image
// counts as read from disk. Otherwise, the image's upcoming layer downloads are counted towards o.
func (f *Fetcher) recordPullSource(o *transfers.TrackedPull, name string, d digest.Digest) {
	if o == nil {
		return
	}
	for _, ih := range f.deps.Inventory.WithBlob(d) {
		if hold, ok := f.deps.Inventory.Get(ih); ok && hold.HasManifest(d) {
			f.deps.Transfers.PullList.Update(o, func(o *transfers.TrackedPull) {
				if o.FromDisk+o.FromPeers == 0 {
					o.FromDisk = hold.Map.Size
					o.AddReason("it was already here")
				}
			})
			return
		}
	}
	if s, ok := f.previews.find(name, d); ok {
		s.addPull(o)
	}
}

// OpenReleased opens blob d for a registry client. d must belong to a valid stored image, or to an image whose
// manifest a client requested from the repository name. The first read of a missing blob starts its download, unless
// peek is set, which means that the client only inspects the blob.
func (f *Fetcher) OpenReleased(
	ctx context.Context, who access.Requester, name string, d digest.Digest, peek bool,
) (transfers.Content, error) {
	s, seen := f.previews.find(name, d)
	if seen && !peek {
		s.recordRead(d)
	}
	var pull *transfers.TrackedPull
	if !peek {
		pull = f.deps.Transfers.PullList.BeginRead(ctx, name, d)
	}
	if c, err := f.deps.Gates.OpenServed(ctx, who, d); !errors.Is(err, api.ErrNotFound) {
		f.deps.Transfers.Reads.Record(d)
		return c, err
	}
	if !seen || access.Decide(who, "", f.deps.Transfers.Origins.Release()) != access.Allow {
		return nil, fmt.Errorf("%w: %s", api.ErrNotFound, d)
	}
	t, release := s.release()
	// The image may have been blocked since the preview.
	if b := f.deps.Blocks.OfImage(release.Author, release.Release, release.Share); b != nil {
		return nil, b.Refusal(t.Text)
	}
	if _, ok := s.documents[d]; ok {
		return f.openDocument(ctx, who, s, d)
	}
	if f.deps.Gates.IsWithheld(ctx, s.gate, who, d) {
		return nil, fmt.Errorf("%w: %s", api.ErrNotFound, d)
	}
	e, leave, err := f.joinDelivery(s, d)
	if err != nil {
		return nil, err
	}
	if e.IsDone() && e.Err != nil && !api.IsFull(e.Err) {
		leave()
		return nil, e.Err
	}
	check := transfers.ReadCheck{
		Arriving: func(o access.Origin) bool { return access.Decide(who, "", o) == access.Allow },
		Stored: func() (*os.File, error) {
			file, err := s.gate.Open(ctx, who, "", d)
			return file, seed.AsNotFound(d, err)
		},
	}
	c := f.deps.Transfers.OpenPartial(ctx, d, e.Value.blobs[d].Size, check, e.Done, func() error { return e.Err }, leave)
	if !peek {
		c.OnFirstRead(func() { e.Value.prioritize(d) })
	}
	return &deliveredLayer{arrivingLayer: c, ctx: ctx, fetcher: f, preview: s, layer: e.Value.blobs[d], pull: pull}, nil
}

// openDocument opens the manifest or config d of image s, if the image's release is still valid. It downloads d again
// if it was evicted.
func (f *Fetcher) openDocument(
	ctx context.Context, who access.Requester, s *preview, d digest.Digest,
) (transfers.Content, error) {
	t, c := s.release()
	ih, err := infohashOf(c.Release)
	if err != nil {
		return nil, err
	}
	if !f.mayServe(ctx, c.Author, ih) {
		return nil, fmt.Errorf("%w: %s", api.ErrNotFound, d)
	}
	if !f.deps.Content.HasDocument(image.Descriptor{Digest: d, Size: s.documents[d]}) {
		if _, err := f.preview(ctx, t, c); err != nil {
			return nil, err
		}
	}
	content, err := f.deps.Content.OpenDocument(ctx, s.gate, who, "", d)
	return content, seed.AsNotFound(d, err)
}

// mayServe is [authorlog.Validator.MayServe] for a release of author that was found by its tag, and may await indexing.
func (f *Fetcher) mayServe(ctx context.Context, author ledger.AuthorID, ih metainfo.Infohash) bool {
	if f.deps.Validator.MayServe(ctx, ih) {
		return true
	}
	err := f.deps.Syncer.AwaitIndexed(ctx, author)
	return err == nil && f.deps.Validator.MayServe(ctx, ih)
}

// canDeliver reports whether this node can serve all blobs of the stored manifest that t names by digest, either from
// disk or by downloading them on demand.
func (f *Fetcher) canDeliver(t authorlog.Target) bool {
	all := f.deps.Inventory.WithBlob(t.Ref.Digest)
	for _, ih := range all {
		if hold, ok := f.deps.Inventory.Get(ih); ok && f.deps.Content.CheckBlobsExist(hold.Map.Blobs) == nil {
			return true
		}
	}
	if len(all) == 0 {
		return true // the image is still being fetched
	}
	s, ok := f.previews.find(authorlog.RepoName(t), t.Ref.Digest)
	if ok {
		s.recordRequest(t) // starts a new delivery
	}
	return ok
}

func infohashOf(r *ledger.Release) (metainfo.Infohash, error) {
	return metainfo.ParseInfohash(r.Infohash)
}
