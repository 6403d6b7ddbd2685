package mirror

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync/atomic"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// maxLayers limits concurrent downloads of upstream blobs.
	maxLayers = 128
	// backgroundRate limits a background download while clients pull, and mountedRate that of a mounted layer while
	// containers wait for reads. They are in bytes per second, and high enough for a relay not to count as stalled.
	backgroundRate, mountedRate = 1280 << 10, 128 << 10
	// unverifiedKey is a database key prefix. Earlier versions of dockchain used it to mark partial files that contain
	// unverified bytes from neighbours.
	unverifiedKey = "unproven/"
)

// upstreamStats counts the bytes downloaded from registries, and the pulls that got an old answer.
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

// A layerDownload downloads an upstream blob into the store, for all clients with the same credentials. Its blobRequest
// is that of the client that started it.
type layerDownload struct {
	blobRequest
	partial  *transfers.PartialBlob
	transfer *transfers.PullTransfer // reports progress to the list of pulls
	why      notes
	// background is set while no client waits for the blob. The download then yields to client pulls.
	background atomic.Bool
	usedMirror bool // see registryBlob.usedMirror
}

// beginTransfer starts the statistics of a download.
func (q blobRequest) beginTransfer(isForClient bool) *transfers.PullTransfer {
	list := q.puller.deps.Transfers.PullList
	if isForClient {
		return list.BeginTransfer(q.ref.Name(), q.pull)
	}
	return list.UntrackedTransfer(q.ref.Name())
}

// run downloads the blob and reports the result to the list of pulls. After a success, it starts the blob's background
// proofs and its patch, and seeds any released image that the blob completes.
func (l *layerDownload) run(ctx context.Context) (err error) {
	x := l.puller
	name := l.ref.Name()
	l.transfer = l.beginTransfer(!l.background.Load())
	defer func() {
		failed := err
		if ctx.Err() == nil && isLocalError(err) { // clients still get the blob through memory
			l.why.add("not kept: " + err.Error())
			failed = nil
		}
		l.transfer.End(l.why.String(), failed)
	}()
	if err := l.downloadOnce(ctx); err != nil {
		return err
	}
	if l.usedMirror {
		x.noteMirrorDownload()
	}
	x.proveLater(l.who, l.ref, l.desc)
	l.preparePatch()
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
	// A size near the end of int64 must not wrap around.
	space := blobs.Want{Digest: l.desc.Digest, Size: max(l.desc.Size, blobfetch.MaxFileSize(l.desc.Size))}
	unreserve, err := x.deps.Blobs.ReserveCached(ctx, space)
	if err != nil {
		return api.SpaceError(err)
	}
	defer unreserve()
	if err := l.claimPartial(ctx); err != nil {
		return err
	}
	x.announceArrival(l.desc)
	terms := l.terms()
	terms.Bases = l.patchBases
	want := x.deps.Site.Want(l.desc, terms, l.partial)
	defer want.End()
	if err := l.download(ctx, want); err != nil {
		return api.SpaceError(err)
	}
	if err := x.origins.CommitPartial(l.desc.Digest); err != nil {
		x.log.Warn("cannot save where a blob came from; it will need a proof after a restart", "err", err)
	}
	l.partial.MarkComplete()
	return nil
}

// claimPartial prepares the partial file for this download. A file from an earlier download is resumed if the requester
// may read its bytes. Otherwise it is deleted, because it may have come with somebody else's login.
func (l *layerDownload) claimPartial(ctx context.Context) error {
	x, d := l.puller, l.desc.Digest
	if l.partial.IsComplete() { // it has been evicted since
		l.partial.Restart()
	}
	path := x.deps.Blobs.Partial(d)
	if info, err := os.Stat(path); err == nil && info.Size() > 0 {
		o, ok := x.origins.OfPartial(d)
		// A partial file without an origin was left by a version that recorded none, and counts as fetched with the
		// node's login. That does not hold if the blob itself has an origin: a power cut may then have undone the move
		// of a finished file into the store.
		if !ok && !x.deps.Client.HasOrigin(d) && l.who.Role == access.Local && len(x.deps.Restricted.All()) == 0 {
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

// addOrigin records that the partial file gets bytes from o. It must succeed before those bytes are written, because
// the file's origin decides who may read them.
func (l *layerDownload) addOrigin(o access.Origin) error {
	return l.puller.origins.AddToPartial(l.desc.Digest, o)
}

// isHeldUp reports whether l is waiting for a download of the same digest from another registry, although l's own
// registry is reachable. Only one download at a time can write a digest's partial file.
func (l *layerDownload) isHeldUp() bool {
	expected, ok := l.puller.deps.Site.Downloading(l.desc.Digest)
	return ok && expected.Host() != access.HostOf(l.ref) && !l.puller.isUnreachable(l.ref)
}

// download fills the partial file, and moves it into the store.
func (l *layerDownload) download(ctx context.Context, want *site.Want) error {
	if l.desc.Size == 0 {
		if err := l.puller.deps.Blobs.Put(ctx, l.desc.Digest, 0, bytes.NewReader(nil)); err != nil {
			return err
		}
		return l.addOrigin(access.Origin{Source: access.FromRegistry, Scope: access.Public}) // everybody knows it
	}
	file, saved, err := l.openPartial()
	if err != nil {
		return err
	}
	if len(saved.Have) > 0 {
		l.why.add(fmt.Sprintf("it had been started before and continued at byte %d", saved.Have.End(0)))
	}
	hooks := transfers.SourceHooks{AddOrigin: l.addOrigin, Note: l.why.add, Stats: l.transfer}
	sources := &blobSources{
		blobRequest: l.blobRequest,
		SourceHooks: hooks,
		neighbours:  want.Finder(hooks),
		swarm:       &swarmFinder{blobRequest: l.blobRequest, SourceHooks: hooks, want: want},
	}
	job := blobfetch.Job{Range: blobfetch.Range{To: l.desc.Size}, Store: layerStore{file, l}, Saved: saved}
	job.Holder = sources.neighbours.Holder
	if err := sources.run(ctx, job); err != nil {
		_ = file.Close() // at worst, a later download resumes earlier
		return err
	}
	l.usedMirror = sources.registry.blob.Load().usedMirror.Load()
	return file.Commit()
}

// openPartial opens the partial file, and returns its saved progress. If an earlier version marked the file as
// unverified in the database (see unverifiedKey), that mark moves into the file.
func (l *layerDownload) openPartial() (*transfers.PartialStore, blobfetch.Progress, error) {
	records, key := l.puller.deps.Store.Upstream(), unverifiedKey+l.desc.Digest.String()
	err := records.View(func(tx kv.Txn) error {
		_, err := tx.Get(key)
		return err
	})
	isMarked := !errors.Is(err, kv.ErrNotFound)
	file, saved, err := l.partial.OpenStore(l.puller.deps.Blobs, isMarked)
	if err == nil && isMarked {
		_ = records.Update(func(tx kv.Txn) error { return tx.Delete(key) }) // a mark that stays only delays readers
	}
	return file, saved, err
}

// A layerStore is the partial file as package blobfetch sees it. Its Demand adds whether the download must yield to
// others, and its rate limit.
type layerStore struct {
	*transfers.PartialStore
	download *layerDownload
}

// Demand slows the download down while it must yield to containers' reads, or while it is background work and clients
// are pulling.
func (s layerStore) Demand() blobfetch.Demand {
	d, l, deps := s.PartialStore.Demand(), s.download, &s.download.puller.deps
	d.Background, d.IsRelayed = l.background.Load(), deps.Site.IsUploading(l.desc.Digest)
	if deps.Transfers.ReadPriority.MustYield(l.desc.Digest) && len(d.Readers) == 0 {
		d.Background, d.Preempted, d.MaxRate = true, true, mountedRate
	} else if d.Background && deps.Transfers.PullList.HasActiveClients() {
		d.MaxRate = backgroundRate
	}
	return d
}

// isUpstreamError reports whether err was caused by a registry rather than by this node.
func isUpstreamError(err error) bool {
	return errors.Is(err, api.ErrUpstream) || errors.Is(err, api.ErrUpstreamDenied) ||
		errors.Is(err, api.ErrUpstreamLimited) || errors.Is(err, api.ErrNotFound)
}

// holdIfReleased starts seeding the images pulled under name that contain blob d, if they are now complete and an
// author whom the user has named has released them. A stranger could release any image, to see who announces it.
func (p *Puller) holdIfReleased(ctx context.Context, name string, d digest.Digest) {
	for _, root := range p.deps.Pulled.ImagesWith(name, d) {
		records, err := p.deps.Index.ByDigest(root.Digest)
		records = slices.DeleteFunc(records, func(r index.Record) bool { return !p.deps.Catalog.IsTrusted(r.Author) })
		if err != nil || len(records) == 0 {
			continue
		}
		img, err := image.Walk(ctx, root, p.deps.Content.ReadDocument)
		if err != nil || !covers(img, d) || !p.isComplete(img) {
			continue
		}
		for _, rec := range records {
			target := string(rec.Author) + "/" + rec.Repo + "@" + root.Digest.String()
			p.log.Debug("a pulled image was released", "digest", root.Digest, "author", rec.Author)
			// The blobs are already cached and will only be seeded, so the user's rules do not apply.
			req := api.FetchRequest{Target: target, Behind: true, OnlyCached: true}
			if _, err := p.deps.Fetcher.FetchReleased(ctx, req, fetch.ApproveAll, nil); err == nil {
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
		if !p.IsStored(b.Descriptor) {
			return false
		}
	}
	return true
}
