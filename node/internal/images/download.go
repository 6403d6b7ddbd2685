package images

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/docfetch"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// parallelBlobs limits the concurrent blob downloads per image.
	parallelBlobs = 6
	// nodeIdleTimeout is how long a download waits for a verified piece from dockchain nodes before it also tries
	// ordinary BitTorrent clients.
	nodeIdleTimeout = 15 * time.Second
	// minRate is the lowest rate, in bytes per second, that counts as progress. Counting only complete pieces would
	// time out on a slow link, where several blobs share the bandwidth and a piece can take minutes.
	minRate = 1 << 10
)

// A download fetches the blobs of one image. It keeps looking for peers that have the image while it runs.
type download struct {
	fetcher  *Fetcher
	ih       metainfo.Infohash
	repo     Repo // the image's repository; set before fetchBlobs
	report   func(transfers.Progress)
	holders  *peers.Holders
	external externalSource
	hashing  *ImageHashing   // computes the image torrent's piece hashes; set before fetchBlobs
	ctx      context.Context // for background lookups; canceled by close
	stop     context.CancelFunc
	lookups  sync.WaitGroup
	downloadStats
}

func (f *Fetcher) newDownload(ctx context.Context, ih metainfo.Infohash, report func(transfers.Progress)) *download {
	ctx, stop := context.WithCancel(ctx)
	d := &download{
		fetcher:       f,
		ih:            ih,
		holders:       peers.NewHolders(),
		ctx:           ctx,
		stop:          stop,
		downloadStats: downloadStats{from: map[string]int64{}, seen: map[digest.Digest]bool{}},
	}
	d.external.done = make(chan struct{})
	d.report = d.external.trackProgress(report)
	d.lookups.Go(func() { d.findHolders(ctx) })
	return d
}

func (d *download) close() {
	d.stop()
	d.lookups.Wait()
}

// findHolders searches the DHT for peers that have the image, at growing intervals, until ctx is done.
func (d *download) findHolders(ctx context.Context) {
	backoff := retry.Backoff{Min: peers.LookupInterval, Max: 15 * time.Second}
	for n := 0; ctx.Err() == nil; n++ {
		for info := range d.fetcher.deps.Net.FindProviders(ctx, peers.InfohashKey(d.ih), peers.MaxProviders) {
			if info.ID != d.fetcher.deps.Net.ID() {
				d.holders.Add(info.ID)
			}
		}
		retry.Sleep(ctx, backoff.Delay(n))
	}
}

// fetchTorrentMap gets the document that lists the image's blobs and their torrents,
// which the release commits to by digest.
func (d *download) fetchTorrentMap(ctx context.Context, c *Candidate) (image.TorrentMap, digest.Digest, error) {
	want := c.Release.Torrents
	if want.Size > peers.MaxDirectBlob {
		return image.TorrentMap{}, "", fmt.Errorf("its torrent map of %d bytes is larger than the %d allowed",
			want.Size, peers.MaxDirectBlob)
	}
	if err := d.fetchDirect(ctx, want.Digest, want.Size); err != nil {
		return image.TorrentMap{}, "", err
	}
	m, err := d.fetcher.deps.Seeder.ReadMap(want.Digest)
	if err == nil && (m.Infohash != c.Release.Infohash || m.Image.Digest != c.Release.Image.Digest || m.Size != c.Release.Size) {
		err = errors.New("it does not describe the released image")
	}
	if err != nil {
		return m, "", d.fetcher.rejectContent(ctx, c, "", fmt.Errorf("the torrent map is invalid: %w", err))
	}
	return m, want.Digest, nil
}

// fetchMetadata downloads the image's torrent map, which lists its blobs, and syncs its author's log. It returns the
// map and the map's digest.
func (d *download) fetchMetadata(ctx context.Context, c *Candidate) (image.TorrentMap, digest.Digest, error) {
	m, mapDigest, err := d.fetchTorrentMap(ctx, c)
	if err != nil {
		return m, "", fmt.Errorf("fetching the torrent map: %w", err)
	}
	if err := d.ensureLog(ctx, c); err != nil {
		return m, "", fmt.Errorf("fetching the author's log: %w", err)
	}
	return m, mapDigest, nil
}

// ensureLog syncs the author's log up to the release, so that this node can prove the release to peers and notices
// later changes to the log.
func (d *download) ensureLog(ctx context.Context, c *Candidate) error {
	defer d.fetcher.deps.Quotas.State.MarkAwaited(c.Author)()
	for {
		head, err := d.fetcher.deps.Ledger.Head(c.Author)
		if err != nil && !errdefs.IsNotFound(err) {
			return err
		}
		if head.Size >= c.size {
			return nil
		}
		for _, p := range d.rankedPeers(d.fetcher.deps.Net.Connected(), nil) {
			if err = d.fetcher.deps.Syncer.CatchUp(ctx, c.Author, p); err == nil {
				break
			}
			if errors.Is(err, errdefs.ErrOverQuota) {
				return err // trying other peers would not help
			}
		}
		if head, herr := d.fetcher.deps.Ledger.Head(c.Author); herr == nil && head.Size >= c.size {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		case <-time.After(peers.LookupInterval):
		}
	}
}

// fetchBlobs downloads the missing blobs of m. Digests received on wants skip the queue.
func (d *download) fetchBlobs(ctx context.Context, m image.TorrentMap, wants <-chan digest.Digest) error {
	g, ctx := errgroup.WithContext(ctx)
	out, stop := context.WithCancel(ctx)
	defer stop()
	g.Go(func() error { return d.fetchPriorityBlobs(out, m, wants) })
	g.Go(func() error {
		defer stop()
		g, ctx := errgroup.WithContext(ctx)
		g.SetLimit(parallelBlobs)
		for _, b := range m.Blobs {
			if ctx.Err() != nil {
				break
			}
			g.Go(func() error { return d.fetchNamedBlob(ctx, b) })
		}
		return g.Wait()
	})
	return g.Wait()
}

// fetchPriorityBlobs downloads the blobs received on wants. It returns nil when ctx ends.
func (d *download) fetchPriorityBlobs(ctx context.Context, m image.TorrentMap, wants <-chan digest.Digest) error {
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(maxPriorityBlobs)
	for gctx.Err() == nil {
		select {
		case <-gctx.Done():
		case want := <-wants:
			if i := slices.IndexFunc(m.Blobs, func(b image.TorrentBlob) bool { return b.Digest == want }); i >= 0 {
				g.Go(func() error { return d.fetchNamedBlob(gctx, m.Blobs[i]) })
			}
		}
	}
	if err := g.Wait(); ctx.Err() == nil {
		return err
	}
	return nil
}

func (d *download) fetchNamedBlob(ctx context.Context, b image.TorrentBlob) error {
	if err := d.fetchBlob(ctx, b); err != nil {
		return fmt.Errorf("fetching %s: %w", b.Digest, err)
	}
	return nil
}

// fetchBlob downloads b if it is missing: a small blob with a single request, a larger one through its layer torrent.
func (d *download) fetchBlob(ctx context.Context, b image.TorrentBlob) error {
	other := d.fetcher.deps.Transfers.PartialBlobs.Acquire(b.Digest, b.Size)
	unlock, err := d.lockBlob(ctx, b, other)
	d.fetcher.deps.Transfers.PartialBlobs.Release(other)
	if err != nil {
		return err
	}
	defer unlock()
	partial := d.fetcher.deps.Transfers.PartialBlobs.Acquire(b.Digest, b.Size)
	defer d.fetcher.deps.Transfers.PartialBlobs.Release(partial)
	if size, err := d.fetcher.deps.Blobs.Use(b.Digest); err == nil && size == b.Size {
		d.countLocal(b)
		partial.MarkComplete()
		return nil
	}
	switch {
	case b.Size == 0:
		err = d.fetcher.deps.Blobs.Put(ctx, b.Digest, 0, bytes.NewReader(nil))
	case b.Size <= peers.MaxDirectLayer:
		err = d.fetchDirect(ctx, b.Digest, b.Size)
	default:
		err = d.fetchTorrent(ctx, b, partial)
	}
	if err == nil {
		d.mu.Lock()
		d.seen[b.Digest] = true
		d.mu.Unlock()
		partial.MarkComplete()
	}
	return err
}

// countLocal reports a blob that was already on disk as complete, and adds it to the statistics once.
func (d *download) countLocal(b image.TorrentBlob) {
	d.mu.Lock()
	known := d.seen[b.Digest]
	if d.seen[b.Digest] = true; !known {
		d.fromDisk += b.Size
	}
	d.mu.Unlock()
	d.report(transfers.Progress{Step: "fetch", Item: b.Digest.String(), Done: b.Size, Total: b.Size})
}

// fetchDirect downloads a small blob with a single request, trying peers until one has it or ctx ends.
func (d *download) fetchDirect(ctx context.Context, want digest.Digest, size int64) error {
	var last error
	feed, cancel := d.holders.Subscribe()
	defer cancel()
	connected := d.fetcher.deps.Net.Connected()
	failed := map[peer.ID]int{}
	externalDone := d.external.done
	for {
		if d.hasBlob(want, size) {
			return nil
		}
		for d.fetcher.deps.Pause.Active() {
			if !retry.Sleep(ctx, peers.LookupInterval) {
				return context.Cause(ctx)
			}
		}
		var p peer.ID
		if ranked := d.rankedPeers(connected, failed); len(ranked) > 0 {
			p = ranked[0]
		} else {
			select {
			case <-feed:
				continue
			case <-externalDone:
				externalDone = nil
				continue
			case <-time.After(peers.LookupInterval):
				connected = d.fetcher.deps.Net.Connected()
				clear(failed)
				continue
			case <-ctx.Done():
				return errors.Join(context.Cause(ctx), last)
			}
		}
		if last = d.fetchDirectFrom(ctx, p, want, size); last == nil {
			return nil
		}
		if errors.Is(last, errdefs.ErrNoSpace) || errors.Is(last, errdefs.ErrStorageQuota) {
			return last
		}
		failed[p]++
	}
}

func (d *download) hasBlob(want digest.Digest, size int64) bool {
	got, err := d.fetcher.deps.Blobs.Use(want)
	return err == nil && got == size
}

// fetchDirectFrom requests a small blob from p and stores it.
func (d *download) fetchDirectFrom(ctx context.Context, p peer.ID, want digest.Digest, size int64) error {
	doc, err := docfetch.New(d.fetcher.deps.Net, d.fetcher.deps.Peers).From(ctx, p, docfetch.Request{
		Op:      peers.OpBlob,
		Body:    peers.Encode(peers.BlobRequest{Digest: want}),
		Digest:  want,
		Size:    &size,
		Timeout: peers.QueryTimeout,
		Penalty: reputation.BadPiece,
		Reward:  true,
	})
	if err != nil {
		return err
	}
	d.countPeerBytes(p, size)
	d.holders.Add(p)
	d.report(transfers.Progress{Step: "fetch", Item: want.String(), Done: size, Total: size, Peers: 1})
	return errdefs.SpaceError(d.fetcher.deps.Blobs.Put(ctx, want, size, bytes.NewReader(doc.Data)))
}

// rankedPeers returns the peers known to have the image, then the other connected peers, each group best reputation
// first. It omits peers whose count of failures in failed is above zero.
func (d *download) rankedPeers(connected []peer.ID, failed map[peer.ID]int) []peer.ID {
	var out []peer.ID
	seen := map[peer.ID]bool{d.fetcher.deps.Net.ID(): true}
	for _, group := range [][]peer.ID{d.holders.List(), connected} {
		for _, s := range d.fetcher.deps.Reputation.Rank(reputation.Peer, peers.PeerStrings(group)) {
			p, err := peer.Decode(s)
			if err == nil && !seen[p] && failed[p] == 0 {
				seen[p] = true
				out = append(out, p)
			}
		}
	}
	return out
}

// isStalled reports whether err means that no peer was sending data.
func isStalled(err error) bool {
	return errors.Is(err, swarm.ErrNoPeers) || errors.Is(err, swarm.ErrStalled)
}

// fetchTorrent downloads blob b through its own torrent. Clients read the arriving bytes through partial. The
// BitTorrent client hashes the bytes as they arrive, and the blob enters the store only if its digest matches.
func (d *download) fetchTorrent(ctx context.Context, b image.TorrentBlob, partial *transfers.PartialBlob) error {
	ih, err := metainfo.ParseInfohash(b.Infohash)
	if err != nil {
		return err
	}
	more, cancel := d.holders.Feed(ctx)
	defer cancel()
	if b.Size >= MinProvidedBlobSize {
		// Peers that have other images may have this layer too.
		lookupCtx, stop := context.WithCancel(ctx)
		var lookups sync.WaitGroup
		defer lookups.Wait()
		defer stop()
		lookups.Go(func() {
			for info := range d.fetcher.deps.Net.FindProviders(lookupCtx, peers.BlobKey(b.Digest), peers.MaxProviders) {
				if info.ID != d.fetcher.deps.Net.ID() {
					d.holders.Add(info.ID)
				}
			}
		})
	}
	found, missing := d.reuseChunks(ctx, b)
	began := time.Now()
	var passing *metainfo.PassingFile
	content := func() io.Writer {
		passing = d.hashing.File(b.Digest)
		return blobTee{passing, partial.VerifiedWriter()}
	}
	job := swarm.Job{
		Infohash: ih, Name: b.Digest.Encoded(), Size: b.Size,
		Partial:   d.fetcher.deps.Blobs.Partial(b.Digest),
		Missing:   missing,
		Peers:     d.fetcher.deps.Reputation.Rank(reputation.Peer, peers.PeerStrings(d.holders.List())),
		MorePeers: more,
		Patience:  nodeIdleTimeout,
		LeastRate: minRate,
		Near:      partial.ReadOffset,
		Progress: func(p swarm.Progress) {
			now := transfers.Progress{
				Step:  "fetch",
				Item:  b.Digest.String(),
				Done:  p.Done,
				Total: b.Size,
				Rate:  p.Rate,
				Peers: p.Peers,
				Moved: p.Moved,
			}
			partial.SetProgress(now)
			d.report(now)
		},
	}
	if t, err := d.fetcher.deps.Store.Torrent(b.Infohash); err == nil {
		job.Info = t.Info
	}
	fetchCtx, stopWaiting := d.external.cancelOnDone(ctx)
	defer stopWaiting()
	res, err := d.fetchPreemptible(fetchCtx, b, job, content)
	for isStalled(err) && retry.Sleep(fetchCtx, peers.LookupInterval) {
		// No dockchain node is sending. Add ordinary BitTorrent clients, which use smaller requests and are slower.
		job.Addrs, job.Public, job.Missing = d.external.link.Peers, !d.fetcher.deps.Catalog.IsPrivate(), nil
		job.Peers = d.fetcher.deps.Reputation.Rank(reputation.Peer, peers.PeerStrings(d.holders.List()))
		res, err = d.fetchPreemptible(fetchCtx, b, job, content)
	}
	if err != nil && d.hasBlob(b.Digest, b.Size) {
		return nil // the blob arrived through the image torrent
	}
	if errors.Is(err, swarm.ErrWrongContent) {
		partial.Restart()
	}
	if err != nil {
		return errors.Join(context.Cause(ctx), errdefs.SpaceError(err))
	}
	d.fetcher.deps.Updater.RecordRate(res.FromPeers, time.Since(began))
	d.fetcher.deps.Updater.ReusedBytes.Add(min(found, res.Resumed))
	passing.Keep()
	if err := d.fetcher.deps.Blobs.AdoptHashed(b.Digest, b.Size, res.Digest); err != nil {
		partial.Restart()
		return errdefs.SpaceError(err)
	}
	d.mu.Lock()
	d.fromDisk += res.Resumed
	d.saved += res.Saved
	d.mu.Unlock()
	for p, n := range res.FromPeers {
		d.countBytes(p, n)
	}
	return d.fetcher.deps.Store.PutTorrent(store.Torrent{
		Infohash: b.Infohash, Kind: store.LayerTorrent, Digest: b.Digest, Size: b.Size, Info: res.Info,
	})
}
