package swarm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/anacrolix/torrent"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

const (
	// maxWebSeeds bounds the web seeds that one fetch asks; each is asked for one
	// stretch at a time.
	maxWebSeeds = 8
	// webRangeSize is how much is asked for at once, in bytes; a piece if that is more.
	webRangeSize = 4 << 20
	// maxWebFailures is how often in a row a web seed may fail without giving a piece.
	maxWebFailures = 5
	// webStale is how long nothing may have verified before web seeds take up
	// pieces that peers have begun.
	webStale = 2 * time.Second
)

// webBackoff spaces the requests to a web seed that fails.
var webBackoff = retry.Backoff{Min: time.Second, Max: 5 * time.Minute}

// errWebGone: a web seed does not have the content, or not in a way that can be
// asked for by ranges.
var errWebGone = errors.New("web seed cannot be used")

// A webSeed is an HTTP server with the files of a torrent (BEP 19), asked by one
// fetch. Pieces are taken that peers have not begun, and are held in memory until
// their hash was compared: wrong ones never reach the disk, and end it.
type webSeed struct {
	f    *fetch
	base string
	name string // as a peer: scheme and host
	l    *metainfo.Layout
	p    *partialStorage
}

func webSeedName(base string) string {
	u, err := url.Parse(base)
	if err != nil {
		return base
	}
	return u.Scheme + "://" + u.Host
}

// webURL is where a file of a torrent lies (BEP 19): below the base and the
// torrent's name, or, of a torrent with one file, at a base that is not a
// directory.
func webURL(base, name string, path []string) string {
	if len(path) == 0 && !strings.HasSuffix(base, "/") {
		return base
	}
	var b strings.Builder
	b.WriteString(strings.TrimSuffix(base, "/") + "/" + url.PathEscape(name))
	for _, elem := range path {
		b.WriteString("/" + url.PathEscape(elem))
	}
	return b.String()
}

// webSeeds are those that this fetch asks.
func (f *fetch) webSeeds() []string {
	return f.job.WebSeeds[:min(len(f.job.WebSeeds), maxWebSeeds)]
}

// runWebSeeds fetches from the job's web seeds until ctx ends or none is left.
func (f *fetch) runWebSeeds(ctx context.Context, p *partialStorage, background func(func())) {
	for _, base := range f.webSeeds() {
		w := &webSeed{f: f, base: base, name: webSeedName(base), l: p.layout, p: p}
		background(func() {
			defer f.activeWebSeeds.Add(-1)
			if err := w.run(ctx); err != nil && ctx.Err() == nil {
				f.s.log.Info("a web seed is no longer used", "seed", w.name, "infohash", f.job.Infohash, "err", withoutURL(err))
			}
		})
	}
}

func (w *webSeed) run(ctx context.Context) error {
	for failures := 0; ; {
		first, n := 0, 0
		if !w.f.s.paused.Load() {
			first, n = w.claim()
		}
		if n == 0 {
			if !retry.Sleep(ctx, watchdogInterval) {
				return nil
			}
			continue
		}
		done, err := w.download(ctx, first, n)
		w.release(first, n)
		if done > 0 {
			failures = 0
		}
		switch failures++; {
		case err == nil:
			failures = 0
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, metainfo.ErrWrongPiece):
			w.f.blame.ban(w.name)
			return err
		case errors.Is(err, errWebGone), errors.Is(err, errAddrNotAllowed), failures >= maxWebFailures:
			return err
		case !retry.Sleep(ctx, webBackoff.Delay(failures-1)):
			return nil
		}
	}
}

// claim takes a run of missing pieces that nobody has begun; when nothing came
// for a while, also such that somebody has. Peers are not asked for them.
func (w *webSeed) claim() (first, n int) {
	w.f.mu.Lock()
	stale := time.Since(w.f.lastVerified) > webStale
	w.f.mu.Unlock()
	begun := make([]bool, 0, w.l.NumPieces())
	for _, run := range w.f.t.PieceStateRuns() {
		for range run.Length {
			begun = append(begun, run.Partial && !stale)
		}
	}
	want := int(max(webRangeSize/w.l.PieceLength, 1))
	w.f.coDownloaders.withShare(func(s *superseed.Share, _ time.Time) {
		first, n = s.Next(want, func(i int) bool { return i < len(begun) && !begun[i] && w.p.isFree(i) })
	})
	for i := range n {
		if !w.p.claim(first + i) { // another web seed was quicker
			n = i
			break
		}
	}
	for i := first; i < first+n; i++ {
		w.f.t.Piece(i).SetPriority(torrent.PiecePriorityNone)
	}
	return first, n
}

func (w *webSeed) release(first, n int) {
	for i := first; i < first+n; i++ {
		if !w.p.release(i) {
			w.f.t.Piece(i).SetPriority(torrent.PiecePriorityNormal)
		}
	}
}

// download fetches a run of pieces and says how many of them it got.
func (w *webSeed) download(ctx context.Context, first, n int) (done int, err error) {
	off, _ := w.l.Extent(first)
	last, size := w.l.Extent(first + n - 1)
	r := &webReader{ctx: ctx, w: w, off: off, end: last + size}
	defer r.close()
	buf := make([]byte, w.l.PieceLength)
	for i := first; i < first+n; i++ {
		off, size := w.l.Extent(i)
		if _, err := io.ReadFull(r, buf[:size]); err != nil {
			return done, fmt.Errorf("reading piece %d: %w", i, eofIsUnexpected(err))
		}
		if _, err := w.l.Verify(i, bytes.NewReader(buf[:size])); err != nil {
			return done, fmt.Errorf("piece %d of a web seed: %w", i, err)
		}
		if err := w.put(ctx, i, off, buf[:size]); err != nil {
			return done, err
		}
		done++
	}
	return done, nil
}

// put writes a piece that is right and has the library find that out, which tells
// the peers. Should a peer's wrong bytes come in between, that is found out too.
func (w *webSeed) put(ctx context.Context, piece int, off int64, b []byte) error {
	if w.p.isVerified(piece) {
		return nil
	}
	if _, err := w.p.f.WriteAt(b, off); err != nil {
		err = fmt.Errorf("writing download: %w", err)
		w.f.fail(err)
		return err
	}
	w.f.blame.forget(piece)
	w.f.blame.received(contribution{peer: w.name, n: int64(len(b))}, piece)
	w.f.mu.Lock()
	w.f.arrived += int64(len(b))
	w.f.mu.Unlock()
	known := w.p.hashDone(piece)
	if err := w.f.t.Piece(piece).VerifyDataContext(ctx); err != nil {
		return err
	}
	select { // what became of it is told a moment after
	case <-known:
	case <-ctx.Done():
	}
	return nil
}

// isFree says whether a piece can be taken.
func (p *partialStorage) isFree(i int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.states[i] == pieceMissing && !p.webClaimed[i]
}

// claim claims a missing piece.
func (p *partialStorage) claim(i int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.states[i] != pieceMissing || p.webClaimed[i] {
		return false
	}
	if p.webClaimed == nil {
		p.webClaimed = map[int]bool{}
	}
	p.webClaimed[i] = true
	return true
}

// release ends a claim, and says whether the piece is here.
func (p *partialStorage) release(i int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.webClaimed, i)
	return p.states[i] == pieceVerified
}

func (p *partialStorage) isVerified(i int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.states[i] == pieceVerified
}
