package delta

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/chunks"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/release/gzipchunks"
	"github.com/dockchains/dockchain/node/internal/release/gzipupdate"
)

// A Filled is the result of [Updater.Fill]. It is zero if the whole layer must be downloaded.
type Filled struct {
	Reused  int64
	Missing []chunks.Run
	// From has sent Received bytes for this, beside the layer's own.
	From     peer.ID
	Received int64
}

// Fill copies what l shares with local layers into l's partial file. The caller must verify the result.
func (u *Updater) Fill(ctx context.Context, l WantedLayer) (f Filled) {
	if l.Blob.Size < minChunkedLayerSize || len(l.Holders) == 0 || u.deps.Pause.Active() {
		return f
	}
	if f.Reused, f.Missing = u.fillUncompressed(ctx, l); f.Reused > 0 || f.Missing != nil {
		return f
	}
	isFast := func(p peer.ID) bool { return u.rates.recent(p) >= u.MaxGzipRate() }
	if u.deps.OpenStream == nil || l.IsUrgent() || slices.ContainsFunc(l.Holders, isFast) ||
		len(u.GzipBases(ctx, l.Author, l.Repo)) == 0 {
		return f
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer repeat(ctx, time.Second/4, func() {
		if l.OnProgress(); l.IsUrgent() {
			cancel()
		}
	})()
	f, err := u.fillGzipLayer(ctx, l)
	u.log.Debug("reused chunks of a gzip layer", "digest", l.Blob.Digest, "size", l.Blob.Size, "here", f.Reused, "err", err)
	return f
}

func (u *Updater) fillGzipLayer(ctx context.Context, l WantedLayer) (f Filled, err error) {
	if f.From, err = u.findLister(ctx, l); err != nil {
		return f, err
	}
	stream, err := u.deps.OpenStream(ctx, f.From)
	if err != nil {
		return f, err
	}
	defer stream.Close()
	defer context.AfterFunc(ctx, func() { _ = stream.Close() })()
	c := &idleConn{Conn: stream, timeout: maxSilence}
	defer func() { f.Received = c.received }()
	_, _ = fmt.Fprintf(c, "%c%s\n", StreamMagic, l.Blob.Digest) // the first request fails too

	g := gzipupdate.Layer{Author: l.Author, Repo: l.Repo, Size: l.Blob.Size}
	if g.LinkRate, err = u.linkRate(c, f.From, g.Size); err != nil || g.LinkRate >= u.MaxGzipRate() {
		return f, err
	}
	bases, err := u.askForBases(ctx, c, g)
	if len(bases) == 0 {
		return f, err
	}
	list, err := ask(c, askList, 0, 0)
	if err != nil {
		return f, err
	}
	f.Reused, f.Missing, err = u.fillPartial(ctx, l.Blob, list, bases)
	return f, err
}

// findLister returns a holder that lists the gzip layer l.
func (u *Updater) findLister(ctx context.Context, l WantedLayer) (peer.ID, error) {
	ctx, cancel := context.WithTimeout(ctx, chunksTimeout)
	defer cancel()
	hedge := peers.Hedge{Candidates: slices.Values(l.Holders[:min(len(l.Holders), maxChunkPeers)]), Delay: time.Second / 2}
	return peers.First(ctx, hedge, func(ctx context.Context, p peer.ID) (peer.ID, error) {
		_, err := u.deps.Net.Request(ctx, p, GzipOp, []byte(l.Blob.Digest))
		return p, err
	})
}

func (u *Updater) linkRate(c io.ReadWriter, p peer.ID, size int64) (float64, error) {
	if known := u.rates.recent(p); known > 0 {
		return known, nil
	}
	return gzipupdate.Measure(size, u.MaxGzipRate(), func(n int) error {
		body, err := ask(c, askProbe, n, 0)
		if err == nil {
			_, err = io.CopyN(io.Discard, body, int64(n))
		}
		return err
	})
}

// askForBases gets the sample of the layer's sketch, and returns the bases that are worth its list.
func (u *Updater) askForBases(ctx context.Context, c io.ReadWriter, g gzipupdate.Layer) ([]digest.Digest, error) {
	candidates := u.candidates(ctx, g)
	if len(candidates) == 0 {
		return nil, nil
	}
	var sketching sync.WaitGroup
	defer sketching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	sketching.Go(func() { u.sketchOf(ctx, candidates[0].Digest) }) // while the holder reads the new layer
	const slowestHolder = 5 << 20                                  // bytes per second
	patience := time.Duration(float64(g.Size) / max(2*g.LinkRate, slowestHolder) * float64(time.Second))
	body, err := ask(c, askSample, 0, 2*heartbeatInterval+patience)
	if err != nil || body.N == 0 || body.N > gzipchunks.MaxSample {
		return nil, cmp.Or(err, errNoGzipList)
	}
	sample, err := io.ReadAll(body)
	if err != nil {
		return nil, err
	}
	return u.ChooseGzipBases(ctx, g, sample), nil
}

func (u *Updater) fillPartial(
	ctx context.Context, b image.TorrentBlob, list *io.LimitedReader, bases []digest.Digest,
) (reused int64, missing []chunks.Run, _ error) {
	path := u.deps.Blobs.Partial(b.Digest)
	_, statErr := os.Stat(path)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return 0, nil, err
	}
	defer f.Close() // the swarm verifies what has arrived
	if missing, err = u.FillGzip(ctx, list, b.Size, bases, f); err != nil {
		return 0, nil, err
	}
	reused = b.Size
	for _, run := range missing {
		reused -= run.To - run.From
	}
	if isResumed := statErr == nil; isResumed {
		missing = stillBlank(f, missing)
	}
	return reused, missing, f.Truncate(b.Size)
}

// stillBlank returns the parts of runs that an interrupted download has not written. Compressed data has few zeros.
func stillBlank(file io.ReaderAt, runs []chunks.Run) (blank []chunks.Run) {
	const step, tooShort = 16 << 10, 16
	buffer := make([]byte, step)
	for _, run := range runs {
		for at := run.From; at < run.To; at += step {
			b := buffer[:min(step, run.To-at)]
			if _, err := file.ReadAt(b, at); err != nil || len(b) < tooShort || bytes.Contains(b, make([]byte, 6)) {
				blank = append(blank, chunks.Run{From: at, To: at + int64(len(b))})
			}
		}
	}
	return blank
}
