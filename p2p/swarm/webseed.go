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
	// maxWebSeeds limits the web seeds per fetch. Each has one range request in flight.
	maxWebSeeds = 8
	// webRangeSize is the size of a range request in bytes, or one piece if that is larger.
	webRangeSize = 4 << 20
	// maxWebFailures limits the consecutive requests to a web seed that fail without delivering a piece.
	maxWebFailures = 5
	// webStale is how long a fetch may go without a verified piece before web seeds take over pieces that peers have
	// started.
	webStale = 2 * time.Second
)

// webBackoff spaces the requests to a web seed that fails.
var webBackoff = retry.Backoff{Min: time.Second, Max: 5 * time.Minute}

// errWebGone means that a web seed lacks the content or does not support range requests.
var errWebGone = errors.New("web seed cannot be used")

// A webSeed downloads pieces from an HTTP server (BEP 19) for one fetch. It claims pieces that peers have not started
// and verifies them in memory. A corrupt piece never reaches the disk and disables the web seed.
type webSeed struct {
	f    *fetch
	base string
	name string // scheme and host, used as the peer name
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

// webURL returns a file's URL according to BEP 19: base/name/path, or base itself for a single-file torrent if base
// does not end in a slash.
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

// webSeeds returns the first maxWebSeeds web seed URLs of the job.
func (f *fetch) webSeeds() []string {
	return f.job.WebSeeds[:min(len(f.job.WebSeeds), maxWebSeeds)]
}

// runWebSeeds starts one download loop for each of the job's web seeds, using background to run it in a goroutine. The
// loops write pieces to p, and stop when ctx ends or their server is unusable.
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
		if err != nil && ctx.Err() == nil {
			w.f.reportError(w.name, withoutURL(err))
		}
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

// claim reserves n consecutive missing pieces, starting at index first, for this web seed, so that they are not
// requested from peers. It takes partly downloaded pieces only if no piece has been verified for webStale.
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

// put writes the verified piece b at file offset off, and makes the torrent library rehash and announce it. The rehash
// catches corrupt data that a peer has written over the piece.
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
	select { // the storage learns the result slightly later
	case <-known:
	case <-ctx.Done():
	}
	return nil
}

// isFree reports whether piece i is missing and not claimed by a web seed.
func (p *partialStorage) isFree(i int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.states[i] == pieceMissing && !p.webClaimed[i]
}

// claim reserves a missing piece for a web seed and reports success.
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

// release ends a web seed's claim and reports whether the piece is verified.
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
