package images

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Nodes give each other an image blob by blob. Ordinary BitTorrent clients and web
// servers know the image torrent only. Where no node gives anything, the whole image
// is fetched by that one, from the addresses, trackers and web seeds of the link and
// by what discovery is on. All that is needed of it is the release: what its torrent
// map lists is derived from the bytes.

// externalFallbackDelay is how long nothing may come from nodes, of whom none is known to hold the
// image, before ordinary clients are asked; it is patience where some are.
const externalFallbackDelay = 3 * time.Second

// maxFetcherLookupInterval is the longest pause between two look-ups of others who fetch the
// same.
const maxFetcherLookupInterval = 15 * time.Second

// externalSource is the road by the image torrent.
type externalSource struct {
	link metainfo.Magnet // what it says of others; zero where there is no link
	done chan struct{}   // closed when all blobs and the torrent map are in the store

	idle transfers.IdleTimer // of nodes
}

// trackProgress notes what comes from nodes.
func (o *externalSource) trackProgress(report func(transfers.Progress)) func(transfers.Progress) {
	o.idle.Reset()
	grown := transfers.OnAdvance(o.idle.Reset)
	return func(p transfers.Progress) {
		grown(p)
		report(p)
	}
}

// cancelOnDone ends a context also when the image has come this way.
func (o *externalSource) cancelOnDone(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-o.done:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// flatKey is the name under which the flat bytes of the image torrent are kept, which
// is not their digest.
func (d *download) flatKey() digest.Digest {
	return digest.FromString("image torrent " + d.ih.String())
}

// partialPath is where those bytes are while they arrive.
func (d *download) partialPath() string { return d.fetcher.deps.Blobs.Partial(d.flatKey()) }

// fetchExternal fetches the image by its image torrent when nodes are quiet. Only that
// the content is not what was signed ends the download.
func (d *download) fetchExternal(ctx context.Context, c *Candidate, report func(transfers.Progress), refuse func(error)) {
	if d.fetcher.deps.Catalog.IsPrivate() || !d.awaitIdle(ctx) {
		return
	}
	// The bytes are there twice while they are put into the store.
	unreserve, err := d.fetcher.deps.Blobs.Reserve(ctx, []blobs.Want{{Digest: d.flatKey(), Size: 2 * c.Release.Size}})
	if err != nil {
		d.fetcher.log.Info("no node has the image, and there is no room to fetch it from ordinary BitTorrent clients", "infohash", d.ih, "err", err)
		return
	}
	defer unreserve()
	d.fetcher.log.Info("no node has the image: asking ordinary BitTorrent clients", "infohash", d.ih,
		"addrs", len(d.external.link.Peers), "trackers", len(d.external.link.Trackers), "web_seeds", len(d.external.link.WebSeeds))
	for {
		res, err := d.fetchImageTorrent(ctx, c, report)
		if err == nil {
			err = d.unpack(ctx, c, res, report)
		}
		var rejected *errdefs.RejectedError
		switch {
		case err == nil:
			close(d.external.done)
			return
		case errors.Is(err, metainfo.ErrBadInfo):
			err = d.fetcher.rejectContent(ctx, c, "", fmt.Errorf("its torrent is not an image: %w", err))
			refuse(err)
			return
		case errors.As(err, &rejected), errors.Is(errdefs.SpaceError(err), errdefs.ErrNoSpace), errors.Is(err, errdefs.ErrStorageQuota):
			refuse(errdefs.SpaceError(err))
			return
		}
		d.fetcher.log.Debug("ordinary clients", "infohash", d.ih, "err", err)
		if !retry.Sleep(ctx, peers.LookupInterval) {
			return
		}
	}
}

// awaitIdle waits until it is time to ask others than nodes.
func (d *download) awaitIdle(ctx context.Context) bool {
	for retry.Sleep(ctx, peers.LookupInterval) {
		limit := externalFallbackDelay
		connected := d.fetcher.deps.Net.Connected()
		for _, p := range d.holders.List() {
			if slices.Contains(connected, p) {
				limit = nodeIdleTimeout
			}
		}
		if d.external.idle.Elapsed(d.fetcher.deps.Pause.Active()) > limit {
			return true
		}
	}
	return false
}

// connectFetchers has nodes that fetch from the same ordinary clients know each other,
// until ctx ends.
func (d *download) connectFetchers(ctx context.Context, met *peers.Holders) {
	key := peers.FetchersKey(d.ih)
	defer d.fetcher.deps.Net.StopProvide(key)
	if err := d.fetcher.deps.Net.Provide(ctx, key); err != nil {
		d.fetcher.log.Debug("not announced", "what", "fetcher", "infohash", d.ih, "err", err)
	}
	backoff := retry.Backoff{Min: peers.LookupInterval, Max: maxFetcherLookupInterval}
	for n := 0; ; n++ {
		for info := range d.fetcher.deps.Net.FindProviders(ctx, key, peers.MaxProviders) {
			if info.ID != d.fetcher.deps.Net.ID() {
				met.Add(info.ID)
			}
		}
		if !retry.Sleep(ctx, backoff.Delay(n)) {
			return
		}
	}
}

func (d *download) fetchImageTorrent(ctx context.Context, c *Candidate, report func(transfers.Progress)) (swarm.Result, error) {
	ctx, cancel := context.WithCancel(ctx)
	var meeting sync.WaitGroup
	defer meeting.Wait()
	defer cancel()
	fetchers := peers.NewHolders()
	meeting.Go(func() { d.connectFetchers(ctx, fetchers) })
	more, stop := fetchers.Feed(ctx)
	defer stop()
	root, link := c.Release.Image.Digest, d.external.link
	job := swarm.Job{
		Infohash: d.ih, Name: image.LayoutName(root), Size: c.Release.Size,
		Partial: d.partialPath(), Public: true, MorePeers: more, LeastRate: minRate,
		Addrs: link.Peers, Trackers: link.Trackers, WebSeeds: link.WebSeeds,
		Check: func(info []byte) error { return d.prefill(ctx, info) },
		Progress: func(p swarm.Progress) {
			report(transfers.Progress{Step: "fetch", Item: root.String(), Done: p.Done, Total: p.Total, Rate: p.Rate, Peers: p.Peers, Moved: p.Moved})
		},
	}
	if t, err := d.fetcher.deps.Store.Torrent(d.ih.String()); err == nil {
		job.Info = t.Info
	}
	res, err := d.fetcher.deps.Swarm.Fetch(ctx, job)
	for p, n := range res.FromPeers {
		d.countBytes(p, n)
	}
	return res, err
}

// prefill refuses a torrent that is not in the shape of an image layout, and puts the
// blobs that are here into the file that is to be filled.
func (d *download) prefill(ctx context.Context, info []byte) error {
	files, err := layoutFiles(info)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(d.partialPath(), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	for _, file := range files {
		if err == nil {
			err = d.copyLocal(ctx, f, file)
		}
	}
	return errors.Join(err, f.Close())
}

func (d *download) copyLocal(ctx context.Context, to *os.File, file layoutFile) error {
	b, err := d.fetcher.deps.Blobs.Open(file.digest)
	if err != nil {
		return nil // it is to be fetched
	}
	defer b.Close()
	if st, err := b.Stat(); err != nil || st.Size() != file.Size {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	_, err = io.Copy(io.NewOffsetWriter(to, file.Offset), b)
	return err
}

// layoutFile is a blob in an image torrent.
type layoutFile struct {
	metainfo.Span
	digest digest.Digest
}

// layoutFiles are the blobs of an image torrent. Whether they are what they are named
// by is for the store to find out.
func layoutFiles(info []byte) ([]layoutFile, error) {
	spans, err := metainfo.FilesOf(info)
	if err != nil {
		return nil, err
	}
	var out []layoutFile
	for i, s := range spans {
		if i < 2 { // oci-layout and index.json
			continue
		}
		if len(s.Path) != 3 {
			return nil, fmt.Errorf("%w: file %.100q is not a blob", metainfo.ErrBadInfo, strings.Join(s.Path, "/"))
		}
		dg := digest.Digest(s.Path[1] + ":" + s.Path[2])
		if image.CheckDigest(dg) != nil || !slices.Equal(image.BlobPath(dg), s.Path) {
			return nil, fmt.Errorf("%w: file %.100q is not a blob", metainfo.ErrBadInfo, strings.Join(s.Path, "/"))
		}
		out = append(out, layoutFile{s, dg})
	}
	return out, nil
}

// unpack puts the blobs and the torrent map into the store, if they are what the
// release commits to.
func (d *download) unpack(ctx context.Context, c *Candidate, res swarm.Result, report func(transfers.Progress)) error {
	files, err := layoutFiles(res.Info)
	if err != nil {
		return err
	}
	f, err := os.Open(d.partialPath())
	if err != nil {
		return err
	}
	defer f.Close()
	for _, file := range files {
		err := d.fetcher.deps.Blobs.Put(ctx, file.digest, file.Size, io.NewSectionReader(f, file.Offset, file.Size))
		if errors.Is(err, blobs.ErrDigestMismatch) {
			return d.fetcher.rejectContent(ctx, c, "", err)
		}
		if err != nil {
			return err
		}
		report(transfers.Progress{Step: "verify", Item: file.digest.String(), Done: file.Size, Total: file.Size})
	}
	if err := d.deriveMap(ctx, c, res.Info); err != nil {
		return err
	}
	d.mu.Lock()
	for _, file := range files {
		d.seen[file.digest] = true
	}
	d.mu.Unlock()
	return nil
}

// deriveMap makes the torrent map of an image whose blobs are here.
func (d *download) deriveMap(ctx context.Context, c *Candidate, info []byte) error {
	img, err := image.Walk(ctx, c.root(), d.fetcher.deps.Seeder.ReadDocument)
	if err != nil {
		return d.fetcher.rejectContent(ctx, c, "", fmt.Errorf("the image cannot be read: %w", err))
	}
	hasher, err := metainfo.NewImageHasher(image.LayoutName(c.root().Digest), d.fetcher.deps.Seeder.LayoutSources(img))
	if err == nil {
		err = hasher.Believe(info)
	}
	if err != nil {
		return d.fetcher.rejectContent(ctx, c, "", fmt.Errorf("its torrent is not that of the image: %w", err))
	}
	got, err := d.fetcher.deps.Seeder.DeriveTorrents(ctx, img, hasher, nil)
	if err != nil {
		return err
	}
	if want := c.Release.Torrents; digest.FromBytes(got.MapBytes) != want.Digest {
		return d.fetcher.rejectContent(ctx, c, "", errors.New("its bytes do not match the torrents of the release"))
	}
	if err := d.fetcher.deps.Seeder.RecordTorrent(got); err != nil {
		return err
	}
	_, err = d.fetcher.deps.Seeder.PutBytes(ctx, got.MapBytes)
	return err
}

// loadStoredInfo takes the info dict of the image torrent from the store, if it is there.
func (d *download) loadStoredInfo() {
	if t, err := d.fetcher.deps.Store.Torrent(d.ih.String()); err == nil {
		if err := d.hashing.Torrent.Believe(t.Info); err != nil {
			d.fetcher.log.Debug("image torrent in the store", "infohash", d.ih, "err", err)
		}
	}
}
