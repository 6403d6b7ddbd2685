package images

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// TrackPull adds req to the list of pulls. It returns nil for a peek.
func (fetcher *Fetcher) TrackPull(req transfers.PullRequest, repo string) *transfers.TrackedPull {
	if req.Peek {
		return nil
	}
	return fetcher.deps.Transfers.PullList.Begin(req, repo)
}

// RecordResolved records the answer to req in the list of pulls.
func (fetcher *Fetcher) RecordResolved(
	req transfers.PullRequest, repo string, o *transfers.TrackedPull, got transfers.Pulled, err error,
) {
	if req.Peek && err == nil {
		fetcher.deps.Transfers.PullList.RecordTagLookup(req, repo, got.Root.Digest)
	}
	fetcher.deps.Transfers.PullList.SetResolved(o, got, err)
}

// PullReleased resolves an author's image. It returns as soon as the manifests are stored and the release's verdict
// accepts it. OpenReleased reads the layers while they arrive. Once they are complete the verdict is checked on the
// content, and a refused image is no longer kept, seeded or opened.
//
// Concurrent pulls of an image share one download, which continues for a while after the last client leaves.
func (fetcher *Fetcher) PullReleased(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error) {
	t, err := fetcher.deps.Catalog.ParseTarget(req.Target)
	if err != nil {
		return transfers.Pulled{}, err
	}
	repo := authorlog.RepoName(t)
	o := fetcher.TrackPull(req, repo)
	endPhase := fetcher.deps.Transfers.PullList.StartPhase(o, transfers.PhaseResolve)
	root, err := fetcher.pullLatest(ctx, req, t, o)
	endPhase()
	got := transfers.Pulled{Root: root}
	fetcher.RecordResolved(req, repo, o, got, err)
	return got, err
}

// pullLatest calls pullCurrent, and retries if a newer release replaces the one being pulled.
func (fetcher *Fetcher) pullLatest(
	ctx context.Context, req transfers.PullRequest, t authorlog.Target, o *transfers.TrackedPull,
) (image.Descriptor, error) {
	for overtaken := 0; ; overtaken++ {
		root, err := fetcher.pullCurrent(ctx, req, t, o)
		if overtaken == errdefs.MaxSupersededRetries || !errdefs.IsSuperseded(err) {
			return root, err
		}
	}
}

// pullCurrent pulls the release that a name has now. Its layers come when the client asks for them.
func (fetcher *Fetcher) pullCurrent(ctx context.Context, req transfers.PullRequest, t authorlog.Target, o *transfers.TrackedPull) (image.Descriptor, error) {
	if d, ok := fetcher.localDocument(ctx, t); ok {
		if err := req.Approve(ctx, d); err != nil {
			return image.Descriptor{}, err
		}
		fetcher.recordPullSource(o, authorlog.RepoName(t), d.Digest)
		return d, nil
	}
	asked := t
	c, t, err := fetcher.findToPull(ctx, t)
	if err != nil {
		return fetcher.pullChildManifest(ctx, req, asked, o, err)
	}
	if t.IsByTag() { // clients look for a tag, and then take what it means by its digest
		defer fetcher.deps.Seeder.RecordName(c.NamedImage)
	}
	if root, held, err := fetcher.localRoot(ctx, t, c); held || err != nil {
		if err == nil {
			err = req.Approve(ctx, root)
		}
		fetcher.deps.Transfers.PullList.Update(o, func(o *transfers.TrackedPull) {
			if held && o.FromDisk+o.FromPeers == 0 {
				o.FromDisk = c.Release.Size
				o.AddReason("it was already here")
			}
		})
		return root, err
	}
	s, err := fetcher.preview(ctx, t, c)
	if err != nil {
		return image.Descriptor{}, err
	}
	s.recordRequest(t)
	if err := req.Approve(ctx, c.root()); err != nil {
		return image.Descriptor{}, err
	}
	s.recordRequest(asked) // the name as the client knows it, where the repository moved
	s.addPull(o)
	return c.root(), nil
}

// findToPull finds a release of the target whose verdict is good.
func (fetcher *Fetcher) findToPull(ctx context.Context, t authorlog.Target) (*Candidate, authorlog.Target, error) {
	stall, ctx := transfers.NewStall(ctx, fetcher.deps.Transfers.PullConfig.Patience, errdefs.ErrTimeout)
	defer stall.Cancel(nil)
	defer fetcher.deps.Transfers.Priority.Foreground()()
	t, err := fetcher.followRemoteMoves(ctx, t)
	for err == nil {
		var c *Candidate
		c, err = fetcher.Find(ctx, t)
		if further, far := fetcher.followNewMoves(ctx, t, err); far {
			t, err = further, nil
			continue
		}
		if err == nil {
			return c, t, nil
		}
	}
	return nil, t, transfers.StallError(ctx, err)
}

// localRoot gives the root of an image that is held already, if the verdict on its
// content is good too.
func (fetcher *Fetcher) localRoot(ctx context.Context, t authorlog.Target, c *Candidate) (image.Descriptor, bool, error) {
	ih, err := metainfo.ParseInfohash(c.Release.Infohash)
	if err != nil {
		return image.Descriptor{}, false, err
	}
	held, ok := UseIntact(ctx, fetcher.deps.Seeder, ih)
	if !ok || held.Map.Image.Digest != c.Release.Image.Digest {
		return image.Descriptor{}, false, nil
	}
	claim := t.Claim(c.proved)
	claim.Content = &ledger.Content{Digest: held.Map.Image.Digest, Infohash: ih.String()}
	if v := fetcher.deps.Witnesses.Verdict(ctx, &claim); !v.Accepted {
		return image.Descriptor{}, false, &errdefs.RejectedError{Ref: t.Text, Verdict: v}
	}
	fetcher.deps.Quotas.Touch(c.Author, true)
	return RootOf(held.Map), true, nil
}

// localDocument finds a document that is named by its digest inside an image that
// may be read already, as that of one platform, which no release names.
func (fetcher *Fetcher) localDocument(ctx context.Context, t authorlog.Target) (image.Descriptor, bool) {
	if t.Magnet != nil || t.Ref.Digest == "" {
		return image.Descriptor{}, false
	}
	f, err := fetcher.OpenReleased(ctx, authorlog.RepoName(t), t.Ref.Digest, true)
	if err != nil {
		return image.Descriptor{}, false
	}
	defer f.Close()
	if f.Size() > image.MaxManifest {
		return image.Descriptor{}, false
	}
	b, err := io.ReadAll(f)
	if err != nil || t.Ref.Digest.Algorithm().FromBytes(b) != t.Ref.Digest {
		return image.Descriptor{}, false
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return image.Descriptor{}, false
	}
	return image.Descriptor{MediaType: doc.MediaType, Digest: t.Ref.Digest, Size: int64(len(b))}, true
}

// recordPullSource tells a pull of an image by digest, after somebody looked at its tag, where
// its bytes come from: out of what is held, or with the layers that its client asks for next.
func (fetcher *Fetcher) recordPullSource(o *transfers.TrackedPull, name string, d digest.Digest) {
	if o == nil {
		return
	}
	for _, ih := range fetcher.deps.Seeder.Inventory.WithBlob(d) {
		if hold, ok := fetcher.deps.Seeder.Inventory.Get(ih); ok && hold.hasManifest(d) {
			fetcher.deps.Transfers.PullList.Update(o, func(o *transfers.TrackedPull) {
				if o.FromDisk+o.FromPeers == 0 {
					o.FromDisk = hold.Map.Size
					o.AddReason("it was already here")
				}
			})
			return
		}
	}
	if s, ok := fetcher.previews.find(name, d); ok {
		s.addPull(o)
	}
}

// OpenReleased opens a blob that is here and may be given, or that belongs to an image which was
// asked for by the name. What is not here begins to come with the first read, unless somebody only
// peeks.
func (fetcher *Fetcher) OpenReleased(ctx context.Context, name string, d digest.Digest, peek bool) (transfers.Content, error) {
	s, seen := fetcher.previews.find(name, d)
	if seen && !peek {
		s.recordRead(d)
	}
	if !peek {
		fetcher.deps.Transfers.PullList.BeginRead(ctx, name, d)
	}
	if fetcher.deps.Seeder.MayServeBlob(ctx, d) {
		for _, ih := range fetcher.deps.Seeder.Inventory.WithBlob(d) {
			fetcher.deps.Seeder.UseLocal(ih)
		}
		if c, err := fetcher.deps.Transfers.OpenComplete(d); err == nil || !errors.Is(err, errdefs.ErrNotFound) {
			return c, err
		}
	}
	if !seen {
		return nil, fmt.Errorf("%w: %s", errdefs.ErrNotFound, d)
	}
	t, release := s.release()
	if b := release.blockOf(fetcher.deps.Blocks); b != nil { // since it was looked at
		return nil, b.Refusal(t.Text)
	}
	if _, ok := s.documents[d]; ok {
		return fetcher.openDocument(ctx, s, d)
	}
	e, leave, err := fetcher.joinDelivery(s, d)
	if err != nil {
		return nil, err
	}
	if e.IsDone() && e.Err != nil {
		leave()
		return nil, e.Err
	}
	c := fetcher.deps.Transfers.OpenPartial(ctx, d, e.Value.blobs[d].Size, e.Done, func() error { return e.Err }, leave)
	if !peek {
		c.OnFirstRead(func() { e.Value.prioritize(d) })
	}
	return c, nil
}

// openDocument opens a document of an image that clients looked at, as long as its release is
// accepted. It is fetched again where its room was needed.
func (fetcher *Fetcher) openDocument(ctx context.Context, s *preview, d digest.Digest) (transfers.Content, error) {
	t, c := s.release()
	ih, err := infohashOf(c.Release)
	if err != nil {
		return nil, err
	}
	if !fetcher.deps.Validator.MayServe(ctx, ih) {
		return nil, fmt.Errorf("%w: %s", errdefs.ErrNotFound, d)
	}
	if _, err := fetcher.deps.Blobs.Use(d); err != nil {
		if _, err := fetcher.preview(ctx, t, c); err != nil {
			return nil, err
		}
	}
	return fetcher.deps.Transfers.OpenComplete(d)
}
