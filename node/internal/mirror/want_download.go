package mirror

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
)

const (
	// minIdleTimeout is the minimum time to wait for data from a neighbour. The neighbour may be waiting for the
	// registry's first byte, and a shorter timeout would send several nodes to the registry.
	minIdleTimeout = 3 * time.Second
	// relayGrace is added to the idle timeout when the sending peer is itself still downloading the blob. It gives
	// that peer time to give up on a stalled source and find another.
	relayGrace = time.Second
	// minProgressBytes is how much a neighbour must send per idle timeout to not count as stalled.
	minProgressBytes = 64 << 10
	// maxTried limits the nearby nodes tried in one attempt to start a blob download, including those reached by
	// redirects.
	maxTried = 16
)

// idleTimeout returns how long a download from a neighbour may stall. It scales with Config.AnswerWithin.
func (s *Site) idleTimeout() time.Duration { return max(minIdleTimeout, 3*s.cfg.AnswerWithin) }

// errNeighbourStalled means that a neighbour is sending a blob too slowly, or not at all.
var errNeighbourStalled = errors.New("a neighbour sends nothing")

// NeighbourReader streams a blob from a neighbour, starting at some offset. The data is untrusted until the whole
// blob's digest has been verified.
type NeighbourReader struct {
	Peer   peer.ID
	Size   int64 // size of the whole blob
	Origin access.Origin

	isComplete bool    // Peer has the whole blob
	minRate    float64 // bytes per second; Read returns errNeighbourSlow if Peer lags behind it; 0 for no limit

	via       peer.ID // the node whose unverified data Peer says it is relaying; "" if Peer vouches for the data
	want      *Want
	conn      net.Conn
	r         *bufio.Reader
	remaining int64
	failed    error
	verified  bool // the whole blob matched its digest
	rateMeter
}

// rateMeter measures the download rate from a neighbour.
type rateMeter struct {
	received int64         // total bytes received from the peer
	blocked  time.Duration // total time spent waiting for the peer
	paused   time.Duration // the part of blocked that does not count against the peer's rate
	waited   time.Duration // time spent waiting for the next minProgressBytes
	due      int64         // total bytes that the peer must reach to restart the stall timeout

	sampleTime  time.Time // when rate was last computed
	sampleBytes int64     // total bytes received when the rate was last computed
	rate        int64     // bytes per second in the last interval; 0 if unknown
}

// measure recomputes the download rate if the duration over has passed since the last sample. Callers pass the idle
// timeout as over, so that a shorter pause does not make the sender look slow.
func (p *rateMeter) measure(now time.Time, over time.Duration) {
	if took := now.Sub(p.sampleTime); took >= over {
		p.rate = max(1, int64(float64(p.received-p.sampleBytes)/took.Seconds()))
		p.sampleTime, p.sampleBytes = now, p.received
	}
}

// Rate returns the download rate in bytes per second, or 0 if it is not known yet.
func (p *NeighbourReader) Rate() int64 { return p.rate }

// MarkSlow makes this node skip the sending peer for a while, because the registry is faster.
func (p *NeighbourReader) MarkSlow() {
	p.want.site.health.skipFor(p.Peer, neighbourCooldown)
	if p.isComplete {
		p.want.slowHolders++
	}
}

// openFirst tries the given neighbours, following redirects, until one serves the blob from offset at. It returns nil
// if none does.
func (w *Want) openFirst(ctx context.Context, from []peer.ID, at int64) *NeighbourReader {
	got := w.tryPeers(ctx, from, at, false)
	if got.stalled != "" {
		w.markStalled(got.stalled)
	}
	w.markFailed(got.failed)
	return got.part
}

// An openResult is the outcome of [Want.tryPeers]. At most one field is set.
type openResult struct {
	part    *NeighbourReader
	stalled peer.ID   // the peer that timed out
	failed  []peer.ID // the given peers that are not worth asking again
}

// tryPeers is like openFirst, but leaves it to the caller to blame peers. relay asks the given peers to relay
// their own downloads, instead of redirecting to their sources.
func (w *Want) tryPeers(ctx context.Context, from []peer.ID, at int64, relay bool) openResult {
	given := len(from) // peers from this index on are redirect targets
	failed := slices.Clone(from)
	via := map[peer.ID]peer.ID{}
	for i := 0; i < len(from) && i < maxTried; i++ {
		p := from[i]
		if i >= given && !w.site.IsNeighbour(p) && w.site.connect(ctx, referral{peer: p, via: via[p]}) != nil {
			continue
		}
		part, redirects, err := w.openFrom(ctx, p, at, relay || i >= given)
		if err != nil {
			w.site.log.Debug("cannot download a blob from a neighbour", "peer", p, "digest", w.blob.Digest, "err", err)
		}
		switch {
		case part != nil:
			w.setSource(part.Peer, part.via)
			w.recordSource(part)
			return openResult{part: part}
		case isTimeout(err):
			return openResult{stalled: p}
		}
		if w.isMisled(p, redirects) {
			failed = slices.DeleteFunc(failed, func(other peer.ID) bool { return other == p })
		}
		for _, next := range redirects {
			if !slices.Contains(from[given:], next) && w.mayQuery(next) { // a given peer may relay after a redirect
				from, via[next] = append(from, next), p
			}
		}
		w.nearestFirst(from[max(i+1, given):])
	}
	return openResult{failed: failed}
}

// mayQuery reports whether this node may ask peer p for the blob after another node redirected it to p. That node
// cannot know which peers have stalled or sent corrupt data to this one.
func (w *Want) mayQuery(p peer.ID) bool {
	return p != w.site.deps.Net.ID() && !w.site.health.isUnresponsive(p, time.Now()) && !slices.Contains(w.corruptPeers, p)
}

func isTimeout(err error) bool {
	var late net.Error
	return errors.Is(err, errNeighbourStalled) || errors.As(err, &late) && late.Timeout()
}

// markStalled records that peer p sent no data. The peer is skipped for a while, and the download's failure count
// rises.
func (w *Want) markStalled(p peer.ID) {
	w.site.health.skipFor(p, neighbourCooldown)
	w.failures++
	if w.scope == allNeighbours { // which ignores the cooldown
		w.markFailed([]peer.ID{p})
	}
}

// openFrom requests the blob from p, starting at offset at. sent means that another peer redirected this node to p. It
// returns a reader, or the peers that p suggests instead. p responds only once it has data to send.
func (w *Want) openFrom(ctx context.Context, p peer.ID, at int64, sent bool) (part *NeighbourReader, redirects []peer.ID, err error) {
	w.site.sendPermit(ctx, p, w.permit)
	ctx, cancel := context.WithTimeoutCause(ctx, w.site.idleTimeout(), errNeighbourStalled)
	defer cancel()
	q := downloadRequest{Digest: w.blob.Digest, From: at, Redirected: sent, Sample: w.sampling.sampleFor(p)}
	if w.site.IsMember(p) {
		q.Repository = w.terms.expected.Repository
		if part, redirects, err = w.openStream(ctx, p, q); err == nil || ctx.Err() != nil {
			return part, redirects, err
		}
		q.Repository = "" // earlier versions close the stream
	}
	return w.openStream(ctx, p, q)
}

func (w *Want) openStream(ctx context.Context, p peer.ID, q downloadRequest) (*NeighbourReader, []peer.ID, error) {
	c, err := w.site.deps.SiteNetwork.OpenStream(ctx, p)
	if err != nil {
		return nil, nil, errors.Join(err, context.Cause(ctx))
	}
	attend := context.AfterFunc(ctx, func() { _ = c.Close() })
	r := bufio.NewReaderSize(c, maxLine)
	if w.site.health.isVerified(p) {
		trustConn(c)
	}
	got, err := w.request(c, r, q)
	if !attend() {
		err = context.Cause(ctx)
	}
	if origin, ok := w.originFrom(p, q, got.said); ok && err == nil && got.size != 0 {
		return &NeighbourReader{
			Peer:      p,
			Size:      got.size,
			Origin:    origin,
			via:       got.via,
			want:      w,
			conn:      c,
			r:         r,
			remaining: got.size - q.From,
			rateMeter: rateMeter{due: minProgressBytes, sampleTime: time.Now()},
		}, nil, nil
	}
	_ = c.Close() // nothing follows the header
	return nil, got.redirects, err
}

// request sends q and reads the response header, which has the blob's size or redirect targets.
func (w *Want) request(c net.Conn, r *bufio.Reader, q downloadRequest) (downloadHeader, error) {
	if _, err := c.Write(append(peers.Encode(q), '\n')); err != nil {
		return downloadHeader{}, err
	}
	line, err := readLine(r)
	if err != nil {
		return downloadHeader{}, err
	}
	got, err := decodeDownloadResponse(line)
	if err == nil && got.size != 0 && (w.blob.Size != 0 && got.size != w.blob.Size || got.size < q.From) {
		err = fmt.Errorf("%w: a blob of %d bytes, not %d", errdefs.ErrMalformed, got.size, w.blob.Size)
	}
	return got, err
}

// Read reads the next bytes of the blob. It fails if the neighbour stalls, or lags behind minRate.
func (p *NeighbourReader) Read(b []byte) (int, error) {
	if p.remaining <= 0 {
		return 0, io.EOF
	}
	if p.failed != nil {
		return 0, p.failed
	}
	began := time.Now()
	timeout, errTimeout := p.readTimeout()
	if err := p.conn.SetReadDeadline(began.Add(timeout)); err != nil {
		return 0, err
	}
	n, err := p.r.Read(b[:min(int64(len(b)), p.remaining)])
	p.remaining -= int64(n)
	p.received += int64(n)
	took := time.Since(began)
	p.waited += took
	p.blocked += took
	if took >= minPause {
		p.paused = min(p.paused+took, maxPauses)
	}
	if p.received >= p.due {
		p.waited, p.due = 0, p.received+minProgressBytes
	}
	if n > 0 {
		p.measure(time.Now(), p.want.site.idleTimeout())
		return n, nil // any error recurs on the next Read
	}
	switch {
	case isTimeout(err):
		err = errTimeout
	case errors.Is(err, io.EOF):
		err = io.ErrUnexpectedEOF
	}
	if errors.Is(err, errNeighbourSlow) {
		p.rate = max(1, int64(bytesPerSecond(p.received, p.blocked)))
	} else if p.received == 0 || errors.Is(err, errNeighbourStalled) {
		p.want.markStalled(p.Peer)
	}
	p.failed = err
	return 0, err
}

// readTimeout returns how long the next read may block, and the error for exceeding that time.
func (p *NeighbourReader) readTimeout() (time.Duration, error) {
	site := p.want.site
	idle := site.idleTimeout() - p.waited
	if p.via != "" {
		idle += relayGrace
	}
	if p.minRate > 0 {
		left := transferTime(p.received, p.minRate) + p.maxLag() - (p.blocked - p.paused)
		if left > 0 { // the next read may be a pause
			left += maxPauses - p.paused
		}
		if left < idle {
			return left, errNeighbourSlow
		}
	}
	return idle, errNeighbourStalled
}

// A slow link delivers a steady trickle. A busy machine, at either end, delivers nothing for a moment and then
// continues at full speed. Dropping that neighbour would cost a copy from the registry, so its pauses are excused.
const (
	minPause  = 200 * time.Millisecond // the shortest silence that counts as a pause
	maxPauses = 2 * time.Second        // the most time that is excused in one transfer
)

// minRatedSize is the smallest blob, in bytes, whose transfer says much about the speed of its sender.
const minRatedSize = 4 << 20

// maxLag returns how far the sender may fall behind minRate. Small blobs get more time: one pause of a busy machine
// would otherwise mark it as slow, and every node of the site would download from the registry.
func (p *NeighbourReader) maxLag() time.Duration {
	if p.Size < minRatedSize {
		return 3 * p.want.site.cfg.AnswerWithin
	}
	return p.want.site.cfg.AnswerWithin / 3
}

// Close closes the stream to the neighbour. After a verified download, it sends a receipt in the background.
func (p *NeighbourReader) Close() error {
	if p.verified && p.Size >= minReceiptSize {
		go closeWithReceipt(p.conn)
		return nil
	}
	return p.conn.Close()
}
