package delta

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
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
	// From has sent Received bytes for this. Written of them are short ranges of the layer.
	From              peer.ID
	Received, Written int64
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

func (u *Updater) fillGzipLayer(ctx context.Context, l WantedLayer) (Filled, error) {
	from, rate := u.chooseLister(ctx, l)
	if rate == 0 || rate >= u.MaxGzipRate() {
		return Filled{}, nil
	}
	if len(l.Holders) > 1 { // one that slows down must not keep the others from sending
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Minute+2*timeFor(l.Blob.Size, rate))
		defer cancel()
	}
	c, closeStream, err := u.openGzip(ctx, from, l.Blob.Digest)
	if err != nil {
		return Filled{}, err
	}
	defer closeStream()
	if len(l.Holders) > 1 {
		c.timeout = min(maxSilence, heartbeatInterval+time.Second+timeFor(8*progressStep, rate))
	}
	bases, err := u.askForBases(ctx, c, gzipupdate.Layer{Author: l.Author, Repo: l.Repo, Size: l.Blob.Size, LinkRate: rate})
	if len(bases) == 0 {
		return Filled{}, err
	}
	f, err := u.fillPartial(ctx, c, l.Blob, bases)
	f.From, f.Received = from, c.received
	return f, err
}

func timeFor(size int64, rate float64) time.Duration {
	return time.Duration(float64(size) / rate * float64(time.Second))
}

// chooseLister returns a holder that lists the gzip layer l, and the speed of its link, which is 0 if there is none.
// It looks for a faster one while the layer would take long.
func (u *Updater) chooseLister(ctx context.Context, l WantedLayer) (best peer.ID, bestRate float64) {
	const long = 30 * time.Second
	left := slices.Clone(l.Holders[:min(len(l.Holders), maxChunkPeers)])
	for len(left) > 0 && (bestRate == 0 || timeFor(l.Blob.Size, bestRate) > long) {
		p, err := u.findLister(ctx, left, l.Blob.Digest)
		if err != nil {
			break
		}
		if rate, err := u.linkRate(ctx, p, l.Blob); err == nil && rate > bestRate {
			best, bestRate = p, rate
		}
		left = slices.DeleteFunc(slices.Clone(left), func(other peer.ID) bool { return other == p })
	}
	return best, bestRate
}

func (u *Updater) findLister(ctx context.Context, holders []peer.ID, d digest.Digest) (peer.ID, error) {
	ctx, cancel := context.WithTimeout(ctx, chunksTimeout)
	defer cancel()
	hedge := peers.Hedge{Candidates: slices.Values(holders), Delay: time.Second / 2}
	return peers.First(ctx, hedge, func(ctx context.Context, p peer.ID) (peer.ID, error) {
		_, err := u.deps.Net.Request(ctx, p, GzipOp, []byte(d))
		return p, err
	})
}

// openGzip opens a stream about layer d, which ends with ctx or closeStream.
func (u *Updater) openGzip(ctx context.Context, p peer.ID, d digest.Digest) (_ *idleConn, closeStream func(), _ error) {
	stream, err := u.deps.OpenStream(ctx, p)
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { _ = stream.Close() })
	c := &idleConn{Conn: stream, timeout: maxSilence}
	_, _ = fmt.Fprintf(c, "%c%s\n", StreamMagic, d) // the first request fails too
	return c, cancel, nil
}

func (u *Updater) linkRate(ctx context.Context, p peer.ID, b image.TorrentBlob) (float64, error) {
	if known := u.rates.recent(p); known > 0 {
		return known, nil
	}
	unlock, err := u.gzip.probing.Lock(ctx, p.String()) // the layers of an image share one probe
	if err != nil {
		return 0, err
	}
	defer unlock()
	if last, _ := u.gzip.probes.Get(p); time.Since(last.at) < probeTTL && b.Size <= 2*last.size {
		return last.bytesPerSecond, nil
	}
	rate, err := u.probe(ctx, p, b)
	if err != nil {
		rate = 0
	}
	if ctx.Err() == nil {
		u.gzip.probes.Set(p, probeResult{peerRate{rate, time.Now()}, b.Size})
	}
	return rate, err
}

const probeTTL = 10 * time.Second

type probeResult struct {
	peerRate
	size int64 // of the layer; a larger one allows a better measurement
}

func (u *Updater) probe(ctx context.Context, p peer.ID, b image.TorrentBlob) (float64, error) {
	c, closeStream, err := u.openGzip(ctx, p, b.Digest)
	if err != nil {
		return 0, err
	}
	defer closeStream()
	return gzipupdate.Measure(b.Size, u.MaxGzipRate(), func(n int) error {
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
	patience := timeFor(g.Size, max(2*g.LinkRate, slowestHolder))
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

// fillPartial writes what bases have of b to its partial file, and then the short ranges in between.
func (u *Updater) fillPartial(
	ctx context.Context, c io.ReadWriter, b image.TorrentBlob, bases []digest.Digest,
) (f Filled, _ error) {
	list, err := ask(c, askList, 0, 0)
	if err != nil {
		return f, err
	}
	path := u.deps.Blobs.Partial(b.Digest)
	_, statErr := os.Stat(path)
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return f, err
	}
	defer file.Close() // the swarm verifies what has arrived
	missing, err := u.FillGzip(ctx, list, b.Size, bases, file)
	if err != nil {
		return f, err
	}
	f.Reused = b.Size - lengthOf(missing)
	if isResumed := statErr == nil; isResumed {
		missing = stillBlank(file, missing)
	}
	end, err := fetchRanges(c, slices.DeleteFunc(slices.Clone(missing), isLong), file)
	f.Missing = slices.DeleteFunc(slices.Clone(missing), func(run chunks.Run) bool { return !isLong(run) && run.To <= end })
	f.Written = lengthOf(missing) - lengthOf(f.Missing)
	return f, errors.Join(err, file.Truncate(b.Size))
}

// fetchRanges writes short ranges of the layer to file. It returns the end of the last one that has arrived.
func fetchRanges(c io.ReadWriter, runs []chunks.Run, file io.WriterAt) (end int64, _ error) {
	buffer := make([]byte, maxShortRange)
	for batch := range slices.Chunk(runs, maxRanges) {
		packed := gzipupdate.PackRuns(batch)
		body, err := ask(c, askRanges, len(packed), 0, packed...)
		if err != nil {
			return end, err
		}
		r := bufio.NewReaderSize(body, maxShortRange)
		for _, run := range batch {
			n, err := io.ReadFull(r, buffer[:run.To-run.From])
			if err == nil {
				_, err = file.WriteAt(buffer[:n], run.From)
			}
			if err != nil {
				return end, err
			}
			end = run.To
		}
	}
	return end, nil
}

// stillBlank returns the parts of runs that an interrupted download has not written. Compressed data has few zeros.
func stillBlank(file io.ReaderAt, runs []chunks.Run) (blank []chunks.Run) {
	const step, tooShort = 16 << 10, 16
	buffer := make([]byte, step)
	for _, run := range runs {
		for at := run.From; at < run.To; at += step {
			b := buffer[:min(step, run.To-at)]
			_, err := file.ReadAt(b, at)
			switch last, end := len(blank)-1, at+int64(len(b)); {
			case err == nil && len(b) >= tooShort && !bytes.Contains(b, make([]byte, 6)):
			case last >= 0 && blank[last].To == at:
				blank[last].To = end
			default:
				blank = append(blank, chunks.Run{From: at, To: end})
			}
		}
	}
	return blank
}
