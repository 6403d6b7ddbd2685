package fetch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
	"github.com/dockchains/dockchain/reputation"
)

// defaultTimeout is the time without progress after which a fetch gives up.
const defaultTimeout = time.Minute

// FetchReleased finds a release of the target, validates it, calls approve, and downloads the missing content. It then
// validates the release against that content, and seeds and announces the image. An export starts during the download,
// but an image that fails either validation is never kept, loaded or exported.
func (f *Fetcher) FetchReleased(
	ctx context.Context, req api.FetchRequest, approve Approve, report func(api.Progress),
) (api.Fetched, error) {
	t, err := f.deps.Catalog.ParseTarget(req.Target)
	if err == nil {
		t, err = f.followRemoteMoves(ctx, t)
	}
	if err != nil {
		return api.Fetched{}, err
	}
	got, err := f.FetchTarget(ctx, t, req, approve, report)
	if !mayBeChildManifest(t, err) || req.Platform != "" {
		return got, err
	}
	t, req.Platform, err = f.platformOf(ctx, t, err)
	if err != nil {
		return got, err
	}
	return f.FetchTarget(ctx, t, req, approve, report)
}

// FetchTarget downloads, verifies and seeds a released image, like [Fetcher.FetchReleased], but takes a reference that
// the caller has already resolved.
func (f *Fetcher) FetchTarget(
	ctx context.Context, t authorlog.Target, req api.FetchRequest, approve Approve, report func(api.Progress),
) (api.Fetched, error) {
	start := time.Now()
	report = transfers.Reporter(report)
	timeout := req.Timeout
	if timeout <= 0 {
		timeout = defaultTimeout
	}
	lease := f.deps.Blobs.NewLease()
	defer lease.Release()
	if !req.Behind {
		defer f.deps.Transfers.Priority.Foreground()()
	}
	stall, ctx := transfers.NewStall(ctx, timeout, api.ErrTimeout)
	defer stall.Cancel(nil)
	f.deps.Syncer.AskKeeper(ctx, t)
	requireKept := func(author ledger.AuthorID) error {
		if req.Behind || req.Resumes {
			return nil
		}
		defer stall.Progressed()
		return transfers.StallError(ctx, f.deps.Syncer.RequireKept(ctx, author))
	}
	if err := requireKept(t.Author); err != nil {
		return api.Fetched{}, err
	}
	c, got, err := f.findAndObtain(ctx, t, approvalRequest{req, approve}, lease, stall, report)
	if err != nil {
		return api.Fetched{}, t.WrapNotFound(transfers.StallError(ctx, api.SpaceError(err)))
	}
	defer got.export.Abort(errExportAborted)
	if err := requireKept(c.Publisher()); err != nil { // her log, and so her keeper, may have become known only now
		return api.Fetched{}, err
	}
	if t, err = f.deps.Catalog.FollowMoves(t); err != nil {
		return api.Fetched{}, err
	}
	res := api.Fetched{
		Ref:            c.Ref(f.deps.Catalog),
		Digest:         c.Release.Image.Digest.String(),
		Author:         string(c.Publisher()),
		Behind:         f.deps.Catalog.Behind(c.Publisher()),
		SharedBy:       c.Sharer(),
		Magnet:         f.deps.Seeder.LinkTo(got.infohash, c.Publisher(), c.Name(), c.Release.Size).String(),
		Size:           got.local.Map.Size,
		Platform:       typed.Word(req.Platform),
		BytesFromPeers: got.fromPeers,
		BytesOnWire:    got.onWire,
		BytesFromDisk:  got.fromDisk,
		Sources:        got.sources,
		Moved:          t.Moved,

		BytesFromRegistry: got.served,
	}
	claim := t.Claim(c.proved)
	claim.Content = &ledger.Content{Digest: got.local.Map.Image.Digest, Infohash: got.infohash.String()}
	res.Verdict = f.deps.Witnesses.Verdict(ctx, &claim)
	res.Verdict.Reasons = append(res.Verdict.Reasons, c.trusted...)
	if !res.Verdict.Accepted {
		return res, &api.RejectedError{Ref: res.Ref, Verdict: res.Verdict}
	}
	stall.Stop() // the remaining steps need no network
	f.deps.LocalImages.AddParentIndex(got.infohash, c.Share)
	f.deps.Quotas.Touch(c.Author, true)
	if !req.Behind {
		f.recordName(ctx, c.NamedImage)
		if c.Release.Tag != "" {
			f.deps.Transfers.PullList.RecordFetch(c.FullName(), c.Release.Image.Digest, c.Release.Infohash)
		}
	}
	if res.Foreign, err = f.deps.Gates.CountForeignLayers(ctx, got.local.Map); err != nil {
		return res, err
	}
	handed, begun, err := got.export.Commit()
	if !begun {
		handed, err = f.deliver(ctx, req, c, seed.RootOf(got.local.Map), f.exportSource(ctx, c, got.local.Map), report)
	}
	if err = api.DamageError(err); errors.Is(err, api.ErrDamaged) {
		f.deps.LocalImages.MarkSuspect(got.local.Map.Blobs...)
	}
	res.Loaded, res.Exported = handed.Loaded, handed.Exported
	res.Seconds = time.Since(start).Seconds()
	return res, err
}

// fetchResult describes an image whose requested platforms are downloaded and in the inventory.
type fetchResult struct {
	local     *seed.LocalImage
	infohash  metainfo.Infohash
	fromPeers int64
	served    int64 // by HTTPS
	onWire    int64 // compressed size of the data from peers; 0 if uncompressed
	fromDisk  int64
	sources   map[string]int64
	export    *streamingExport // nil unless the image is exported while it downloads
}

// ensureContent downloads the missing content of release c for the platform that pick selects, verifies it, and
// records the image as stored. The hooks s, which may be nil, let callers read the image during the download.
func (f *Fetcher) ensureContent(
	ctx context.Context, t authorlog.Target, c *Candidate, pick seed.Picker, s *downloadHooks, onlyCached bool,
	report func(api.Progress),
) (got *fetchResult, err error) {
	ih, err := metainfo.ParseInfohash(c.Release.Infohash)
	if err != nil {
		return nil, err
	}
	defer c.addTo(f.deps.Blobs.NewLease()).Release() // until the image is registered
	if held, ok := f.deps.Inventory.Get(ih); ok && WantsLocalCheck(ctx) {
		if f.deps.Content.CheckLocal(ctx, held.Map.Blobs, report) && held.Subset == nil {
			f.deps.Seeder.IsIntact(ctx, ih, held) // unregisters the damaged image, even if the download fails
		}
	}
	if held, ok := f.deps.Seeder.UseIntact(ctx, ih); ok && held.Map.Image.Digest == c.Release.Image.Digest {
		return &fetchResult{local: held, infohash: ih, fromDisk: held.Map.Size}, f.checkFirstUse(ctx, t, c)
	}
	if f.deps.Inventory.IsLost(ih) {
		pick = nil
	}
	if held, ok := f.deps.LocalImages.SelectLocal(ctx, c.Release, c.root(), ih, pick); ok {
		return &fetchResult{local: held, infohash: ih, fromDisk: held.Map.Size}, f.checkFirstUse(ctx, t, c)
	}
	err = f.download(ctx, t, c, ih, onlyCached, report, func(ctx context.Context, dl *download) error {
		got, err = f.downloadContent(ctx, dl, c, pick, s, report)
		return err
	})
	return got, err
}

// download sets up a download of image ih and passes it to run. It cancels run if the release is revoked or disk space
// runs out.
func (f *Fetcher) download(
	ctx context.Context, t authorlog.Target, c *Candidate, ih metainfo.Infohash, onlyCached bool,
	report func(api.Progress), run func(context.Context, *download) error,
) error {
	if !f.deps.Net.IsOnline() {
		return api.ErrOffline
	}
	if f.deps.Pause.Active() {
		return api.ErrPaused
	}
	ctx, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	dl := f.newDownload(ctx, ih, report)
	dl.repo, dl.tag, dl.onlyCached = c.Repo(), c.Release.Tag, onlyCached
	dl.useServers(t, c)
	for _, p := range c.holders {
		dl.holders.Add(p)
	}
	if t.Magnet != nil {
		dl.external.link = *t.Magnet
		dl.lookups.Go(func() { dl.fallBackToLink(t) })
		dl.lookups.Go(func() { f.callNodeOfLink(dl.ctx, t, &dl.holders.Failures, dl.lacksHolder, dl.holders.Add) })
	}
	defer dl.close()
	dl.lookups.Go(func() { dl.fetchExternal(dl.ctx, c, report, refuse) })
	dl.checkNotices = f.startNoticeCheck(t, c)
	dl.lookups.Go(func() {
		if err := dl.checkNotices(dl.ctx); err != nil && dl.ctx.Err() == nil {
			refuse(err)
		}
	})
	dl.lookups.Go(func() { dl.watchRevocation(dl.ctx, t, c, refuse) })
	err := run(ctx, dl)
	var rejected *api.RejectedError
	if cause := context.Cause(ctx); err != nil &&
		(errors.As(cause, &rejected) || errors.Is(cause, api.ErrNoSpace) ||
			errors.Is(cause, api.ErrStorageQuota)) {
		return cause
	}
	if err != nil {
		return dl.explainTimeout(ctx, err)
	}
	f.deps.LocalImages.RecordAvailability(ih, true)
	dl.close()
	if err := f.deps.Blobs.DropPartial(dl.flatKey()); err != nil {
		f.log.Warn("cannot remove the partial download of the image torrent", "err", err)
	}
	return nil
}

// downloadContent uses dl to download the selected platforms of c, then verifies, registers and announces the image.
func (f *Fetcher) downloadContent(
	ctx context.Context, dl *download, c *Candidate, pick seed.Picker, s *downloadHooks, report func(api.Progress),
) (*fetchResult, error) {
	m, mapDigest, err := dl.fetchMetadata(ctx, c)
	if err != nil {
		return nil, err
	}
	readme := f.deps.Documents.Prefetch(c.Author, c.Release.Image.Digest, c.Release.Infohash)
	dl.lookups.Go(func() { dl.fetchInfo(dl.ctx) })
	var picked *seed.Selection
	if s != nil || pick != nil {
		if err := dl.fetchDocuments(ctx, c, m); err != nil {
			return nil, err
		}
		if picked, err = f.deps.LocalImages.SelectPlatform(ctx, c.root(), m, pick); err != nil {
			return nil, err
		}
	}
	want := picked.Filter(m)
	for _, b := range want.Blobs {
		dl.lease.Add(b.Digest) // a layer may arrive before its manifest
	}
	if WantsLocalCheck(ctx) {
		f.deps.Content.CheckLocal(ctx, want.Blobs, report)
	}
	unreserve, err := dl.reserve(ctx, seed.WantsOf(want)...)
	if err != nil {
		return nil, err
	}
	defer unreserve()
	var wants <-chan digest.Digest
	if s != nil {
		wants = s.wants
		s.onDocuments(dl, want)
	}
	err = dl.fetchBlobs(ctx, want, wants)
	if errors.Is(err, swarmdefs.ErrWrongContent) || errors.Is(err, metainfo.ErrBadInfo) {
		return nil, f.rejectContent(ctx, c, "", err)
	}
	if err != nil {
		return nil, err
	}
	if err := dl.checkNotices(ctx); err != nil {
		return nil, err
	}
	if err := f.deps.Content.SyncBlobs(want); err != nil {
		return nil, err
	}
	held, err := f.deps.LocalImages.RegisterSelection(ctx, m, mapDigest, picked)
	if errors.Is(err, seed.ErrTorrentMismatch) {
		return nil, f.rejectContent(ctx, c, "", err)
	}
	if err != nil {
		return nil, err
	}
	if held == nil {
		dl.loadStoredInfo()
		if held, err = f.verifyContent(ctx, c, m, dl.hashing, mapDigest, report); err != nil {
			return nil, err
		}
	}
	readme()
	fromPeers, sources := dl.sources()
	f.deps.Reputation.Observe(peers.AuthorSubject(c.Author), reputation.Verified, max(fromPeers+dl.servedBytes(), 1))
	f.deps.Seeder.AnnounceLater(held)
	return &fetchResult{
		local:     held,
		infohash:  dl.ih,
		fromPeers: fromPeers,
		served:    dl.servedBytes(),
		onWire:    dl.wireBytes(fromPeers),
		fromDisk:  dl.resumedBytes(),
		sources:   sources,
	}, nil
}

// verifyContent recomputes the blob list and torrents of release c from the stored bytes. If they match m, the signed
// blob list whose digest is mapDigest, it records the image as stored. To avoid rereading blobs, it uses the piece
// hashes in hashed, which were computed during the download or taken from the torrent's info dictionary.
func (f *Fetcher) verifyContent(
	ctx context.Context, c *Candidate, m image.TorrentMap, hashed *seed.ImageHashing, mapDigest digest.Digest,
	report func(api.Progress),
) (*seed.LocalImage, error) {
	img, err := image.Walk(ctx, c.root(), f.deps.Content.DocumentsBehind(f.deps.Gates.ReleaseGate(m.Blobs)))
	if err != nil {
		return nil, f.rejectContent(ctx, c, "", fmt.Errorf("the image cannot be read: %w", err))
	}
	if !seed.SameBlobs(img, m) {
		return nil, f.rejectContent(ctx, c, "", seed.ErrMapMismatch)
	}
	d, err := f.deps.Content.DeriveTorrents(ctx, img, hashed.Torrent, func(done, total int64) {
		report(api.Progress{Step: "verify", Item: img.Root.Digest.String(), Done: done, Total: total})
	})
	if err != nil {
		return nil, fmt.Errorf("verifying the content: %w", err)
	}
	if !bytes.Equal(d.MapBytes, m.Encode()) {
		if f.deps.Content.CheckLocal(ctx, m.Blobs, report) {
			return nil, api.ErrDamaged // this disk is at fault, not the author
		}
		return nil, f.rejectContent(ctx, c, d.Infohash.String(), seed.ErrTorrentMismatch)
	}
	if err := f.deps.Content.RecordTorrent(d); err != nil {
		return nil, err
	}
	return f.deps.Seeder.Register(ctx, d.Map, mapDigest)
}

// rejectContent returns the RejectedError for content that does not match its release, and lowers the author's
// reputation.
func (f *Fetcher) rejectContent(ctx context.Context, c *Candidate, infohash string, cause error) error {
	f.deps.Reputation.Observe(peers.AuthorSubject(c.Author), reputation.BrokenPromise, 1)
	v := f.deps.Validator.Verdict(ctx, ledger.Claim{
		Proved: c.proved, Infohash: c.Release.Infohash,
		Content: &ledger.Content{Digest: c.Release.Image.Digest, Infohash: infohash, Err: cause},
	})
	v.Accepted = false
	return &api.RejectedError{Ref: c.Ref(f.deps.Catalog), Verdict: v}
}

// addTo adds the image and the documents of release c to lease, and returns lease.
func (c *Candidate) addTo(lease *blobs.Lease) *blobs.Lease {
	if c.Share != nil && c.Share.Index != nil {
		lease.Add(c.Share.Index.Digest)
	}
	return lease.AddImage(c.Release.Image.Digest).Add(c.Release.Torrents.Digest)
}
