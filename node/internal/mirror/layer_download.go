package mirror

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// maxLayers limits concurrent downloads of upstream blobs.
	maxLayers = 128
	// upstreamTries limits consecutive registry requests that fail without delivering a byte.
	upstreamTries = 4
)

// upstreamStats holds the live counters for UpstreamStats.
type upstreamStats struct{ bytes, stale atomic.Int64 }

// UpstreamStats counts the use of upstream registries since the node started.
type UpstreamStats struct {
	Bytes int64 // manifest and blob bytes downloaded
	Stale int64 // tags answered from a cache because the registry was unavailable
}

// UpstreamStats returns the upstream traffic counters, for metrics.
func (p *Puller) UpstreamStats() UpstreamStats {
	return UpstreamStats{Bytes: p.upstreamStats.bytes.Load(), Stale: p.upstreamStats.stale.Load()}
}

// layerDownload is a running download of an upstream blob. It uses the swarm while that keeps up with the registry,
// and gets the rest from neighbours or the registry.
type layerDownload struct {
	puller       *Puller
	who          access.Requester
	ref          upstream.Ref // the blob's registry, repository and digest
	desc         image.Descriptor
	pull         *transfers.TrackedPull // the pull that started the download; nil if untracked
	partial      *transfers.PartialBlob
	resumedBytes int64 // bytes kept from an interrupted download

	// background is set while no client waits for the blob. The download then yields to client pulls.
	background atomic.Bool

	swarmBytes     atomic.Int64 // verified bytes of the running swarm download
	winner         *raceWinner  // an open stream that proved faster than BitTorrent; nil once in use
	throttled      bool         // the download has yielded to containers, so its rate says nothing about the source
	registryFailed bool         // the registry failed or was silent, so slow sources are acceptable

	lan         neighbourState
	badTorrents []metainfo.Infohash     // torrents whose content did not match the digest
	transfer    *transfers.PullTransfer // reports progress to the list of pulls
	sourceReason
}

// neighbourState tracks what nearby nodes contributed to a layer download.
type neighbourState struct {
	want       *Want
	sources    []peer.ID        // neighbours that sent part of the layer
	unverified bool             // the partial file has unverified bytes from neighbours
	latest     *NeighbourReader // the most recently opened download from a nearby node
}

// sourceReason collects the user-facing explanation of why a download used the sources it did.
type sourceReason struct {
	mu  sync.Mutex
	why string
}

func (l *layerDownload) run(ctx context.Context) (err error) {
	x := l.puller
	name := l.ref.Name()
	if l.transfer = x.deps.Transfers.PullList.UntrackedTransfer(name); !l.background.Load() {
		l.transfer = x.deps.Transfers.PullList.BeginTransfer(name, l.pull)
	}
	defer func() {
		failed := err
		if ctx.Err() == nil && isLocalError(err) { // clients still get the blob by pass-through
			l.setReason("not kept: " + err.Error())
			failed = nil
		}
		l.transfer.End(l.reason(), failed)
	}()
	if err := l.downloadOnce(ctx); err != nil {
		return err
	}
	x.proveLater(l.who, l.ref, l.desc)
	x.holdIfReleased(ctx, name, l.desc.Digest)
	return nil
}

// downloadOnce locks the digest and downloads the blob if it is missing.
func (l *layerDownload) downloadOnce(ctx context.Context) error {
	x := l.puller
	unlock, err := x.deps.Transfers.BlobLock.Lock(ctx, l.desc.Digest.String())
	if err != nil {
		return err
	}
	defer unlock()
	l.partial = x.deps.Transfers.PartialBlobs.Acquire(l.desc.Digest, l.desc.Size)
	defer x.deps.Transfers.PartialBlobs.Release(l.partial)
	if x.HasBlob(l.desc) {
		l.partial.MarkComplete()
		return nil
	}
	unreserve, err := x.deps.Blobs.Reserve(ctx, []blobs.Want{{Digest: l.desc.Digest, Size: l.desc.Size}})
	if err != nil {
		return errdefs.SpaceError(err)
	}
	defer unreserve()
	if err := l.claimPartial(ctx); err != nil {
		return err
	}
	x.announceArrival(l.desc)
	l.lan.want = x.deps.Site.Want(l.desc, x.termsFor(l.who, l.ref, l.desc), l.partial)
	defer l.lan.want.End()
	stall, ctx := transfers.NewStall(ctx, x.deps.Transfers.PullConfig.Patience, errdefs.ErrTimeout)
	defer stall.Cancel(nil)
	if err := l.download(ctx, stall); err != nil {
		return transfers.StallError(ctx, errdefs.SpaceError(err))
	}
	if err := x.origins.CommitPartial(l.desc.Digest); err != nil {
		x.log.Warn("cannot save where a blob came from; it will need a proof after a restart", "err", err)
	}
	l.partial.MarkComplete()
	return nil
}

// claimPartial deletes the partial file, unless its bytes are ones that the requester may read.
func (l *layerDownload) claimPartial(ctx context.Context) error {
	x, d := l.puller, l.desc.Digest
	if l.partial.IsComplete() { // it has been evicted since
		l.partial.Restart()
	}
	path := x.deps.Blobs.Partial(d)
	if info, err := os.Stat(path); err == nil && info.Size() > 0 {
		o, ok := x.origins.OfPartial(d)
		if !ok && l.who.Role == access.Local && len(x.deps.Restricted.All()) == 0 {
			o = access.Origin{Source: access.FromOldVersion, Scope: access.NodeLogin, Repository: l.ref.Repository()}
			return l.addOrigin(o)
		}
		isUsable := o.Source != access.FromRelease && (!o.NeedsLogin() || o.Repository == l.ref.Repository())
		if isUsable && x.readCheck(ctx, l.who, l.ref, l.desc).Arriving(o) {
			return nil
		}
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing partial download: %w", err)
	}
	return x.deps.Transfers.ResetPartial(d)
}

// addOrigin must succeed before bytes from o are written.
func (l *layerDownload) addOrigin(o access.Origin) error {
	return l.puller.origins.AddToPartial(l.desc.Digest, o)
}

// isHeldUp reports whether l waits for a download of the same digest from another registry, although its own answers.
func (l *layerDownload) isHeldUp() bool {
	w := l.puller.deps.Site.findWant(l.desc.Digest)
	return w != nil && w.terms.expected.Host() != hostOf(l.ref) && !l.puller.isUnreachable(l.ref)
}

func (l *sourceReason) setReason(why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case strings.Contains(l.why, why):
		return
	case l.why != "":
		why = l.why + "; " + why
	}
	l.why = why
}

// download fetches the blob over BitTorrent, from nearby nodes or from the registry, and stores it. stall is the
// download's idle timeout.
func (l *layerDownload) download(ctx context.Context, stall *transfers.Stall) error {
	if l.desc.Size == 0 {
		if err := l.puller.deps.Blobs.Put(ctx, l.desc.Digest, 0, bytes.NewReader(nil)); err != nil {
			return err
		}
		return l.addOrigin(access.Origin{Source: access.FromRegistry, Scope: access.Public}) // everybody knows it
	}
	have, err := l.fromFastest(ctx, stall, l.puller.isUnreachable(l.ref))
	if isUpstreamError(err) && ctx.Err() == nil {
		have, err = l.withoutRegistry(ctx, stall, have, err)
	}
	for tries := 1; (len(have) > 0 || l.resumedBytes > 0 || len(l.lan.sources) > 0) && errors.Is(err, blobs.ErrDigestMismatch); tries++ {
		// A peer sent corrupt data, or the resumed data was damaged on disk. Download the blob again.
		l.setReason("earlier data was wrong and is fetched again")
		l.lan.want.OnCorrupt()
		if aerr := l.restart(len(l.lan.sources) > 0 && (tries > 1 || l.resumedBytes == 0)); aerr != nil {
			return aerr
		}
		l.clearUnverified()
		if tries >= maxCorruptAttempts {
			l.lan.want.SkipNeighbours()
		}
		have, l.resumedBytes = nil, 0
		if err = l.fromRegistry(ctx, nil, stall); errors.Is(err, errRegistrySilent) {
			have, err = l.withoutRegistry(ctx, stall, nil, err)
		}
	}
	if errors.Is(err, blobs.ErrDigestMismatch) {
		err = fmt.Errorf("%w: %w: %w", errdefs.ErrUpstream, swarm.ErrWrongContent, errors.Join(err, l.restart(false)))
	}
	return err
}

// isUpstreamError reports whether err was caused by a registry rather than by this node.
func isUpstreamError(err error) bool {
	return errors.Is(err, errdefs.ErrUpstream) || errors.Is(err, errdefs.ErrUpstreamDenied) ||
		errors.Is(err, errdefs.ErrUpstreamLimited) || errors.Is(err, errdefs.ErrNotFound)
}

// holdIfReleased starts seeding the images pulled under name that contain blob d, if they are now complete and an
// author has released them.
func (p *Puller) holdIfReleased(ctx context.Context, name string, d digest.Digest) {
	if p.deps.Net == nil {
		return
	}
	for _, root := range p.deps.Grants.imagesOf(name) {
		records, err := p.deps.Index.ByDigest(root.Digest)
		if err != nil || len(records) == 0 {
			continue
		}
		img, err := image.Walk(ctx, root, p.deps.Seeder.ReadDocument)
		if err != nil || !covers(img, d) || !p.isComplete(img) {
			continue
		}
		for _, rec := range records {
			target := string(rec.Author) + "/" + rec.Repo + "@" + root.Digest.String()
			p.log.Debug("a pulled image was released", "digest", root.Digest, "author", rec.Author)
			// The blobs are already cached and will only be seeded, so the user's rules do not apply.
			req := images.FetchRequest{Target: target, Behind: true}
			if _, err := p.deps.Fetcher.FetchReleased(ctx, req, images.ApproveAll, nil); err == nil {
				break
			}
		}
	}
}

func covers(img *image.Image, d digest.Digest) bool {
	for _, b := range img.Blobs {
		if b.Digest == d {
			return true
		}
	}
	return false
}

func (p *Puller) isComplete(img *image.Image) bool {
	for _, b := range img.Blobs {
		if !p.HasBlob(b.Descriptor) {
			return false
		}
	}
	return true
}

func (l *sourceReason) reason() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.why
}
