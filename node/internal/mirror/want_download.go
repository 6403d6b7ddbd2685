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

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
)

const (
	// minIdleTimeout is how long a neighbour may give nothing: a registry takes its time for the
	// first byte, and with less several nodes would ask it.
	minIdleTimeout = 3 * time.Second
	// relayGrace is how much longer one may who passes on what another gives: it waits for
	// that one as long itself, and then finds somebody else.
	relayGrace = time.Second
	// minProgressBytes is what comes in that time from one who does not hold back.
	minProgressBytes = 64 << 10
	// maxTried bounds the neighbours tried at one time, as each sends the taker on.
	maxTried = 16
)

// idleTimeout is how long a neighbour may give nothing: longer where answers are waited for longer.
func (s *Site) idleTimeout() time.Duration { return max(minIdleTimeout, 3*s.cfg.AnswerWithin) }

// errNeighbourStalled: a neighbour gives what it promised too slowly, or not at all.
var errNeighbourStalled = errors.New("a neighbour sends nothing")

// NeighbourReader is a blob from a byte on, as it comes from a neighbour. Nobody vouches for its bytes
// before the digest of the whole does.
type NeighbourReader struct {
	Peer peer.ID
	Size int64 // of the whole blob

	origin    peer.ID // whom Peer had it from, as that one says; "" where it vouches for it
	want      *Want
	conn      net.Conn
	r         *bufio.Reader
	remaining int64
	failed    error
	rateMeter
}

// rateMeter is how fast a neighbour gives.
type rateMeter struct {
	received int64         // in all
	waited   time.Duration // for the next minProgressBytes bytes
	due      int64         // of got, when these are here

	sampleTime  time.Time // then a rate was taken
	sampleBytes int64     // of got
	rate        int64     // in the time before, bytes a second; 0: it is not known yet
}

// measure takes the rate over as long a time as a neighbour may be silent: a shorter pause does not make it slow.
func (p *rateMeter) measure(now time.Time, over time.Duration) {
	if took := now.Sub(p.sampleTime); took >= over {
		p.rate = max(1, int64(float64(p.received-p.sampleBytes)/took.Seconds()))
		p.sampleTime, p.sampleBytes = now, p.received
	}
}

// Rate is how many bytes a second come, 0 before that is known.
func (p *NeighbourReader) Rate() int64 { return p.rate }

// MarkSlow leaves the neighbour alone for a while: the registry gives more.
func (p *NeighbourReader) MarkSlow() { p.want.site.health.skipFor(p.Peer, neighbourCooldown) }

// openFirst tries neighbours, and whom they send it to, until one gives the blob.
func (w *Want) openFirst(ctx context.Context, from []peer.ID, at int64) *NeighbourReader {
	sent := len(from) // those from there on were named by others
	vain := slices.Clone(from)
	for i := 0; i < len(from) && i < maxTried; i++ {
		part, ask, err := w.openFrom(ctx, from[i], at, i >= sent)
		if err != nil {
			w.site.log.Debug("neighbour does not give a blob", "peer", from[i], "digest", w.blob.Digest, "err", err)
		}
		switch {
		case part != nil:
			w.setSource(part.Peer, part.origin)
			w.recordSource(part)
			return part
		case isTimeout(err):
			w.markStalled(from[i])
			return nil
		}
		if w.isMisled(from[i], ask) {
			vain = slices.DeleteFunc(vain, func(p peer.ID) bool { return p == from[i] })
		}
		for _, p := range ask {
			if !slices.Contains(from, p) && w.mayQuery(p) {
				from = append(from, p)
			}
		}
	}
	w.markFailed(vain)
	return nil
}

// mayQuery reports whether one whom a neighbour names may be asked: it does not know who gave
// nothing here, or wrong bytes.
func (w *Want) mayQuery(p peer.ID) bool {
	return p != w.site.deps.Net.ID() && w.site.IsNeighbour(p) && !w.site.health.isUnresponsive(p, time.Now()) && !slices.Contains(w.corruptPeers, p)
}

func isTimeout(err error) bool {
	var late net.Error
	return errors.Is(err, errNeighbourStalled) || errors.As(err, &late) && late.Timeout()
}

// markStalled leaves a neighbour alone who gave nothing.
func (w *Want) markStalled(p peer.ID) {
	w.site.health.skipFor(p, neighbourCooldown)
	w.failures++
}

// openFrom asks one neighbour for the bytes from one on. It answers when it has some of them.
func (w *Want) openFrom(ctx context.Context, p peer.ID, at int64, sent bool) (part *NeighbourReader, ask []peer.ID, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, w.site.idleTimeout(), errNeighbourStalled)
	defer cancel()
	c, err := w.site.deps.SiteNetwork.OpenStream(ctx, p)
	if err != nil {
		return nil, nil, errors.Join(err, context.Cause(ctx))
	}
	attend := context.AfterFunc(ctx, func() { _ = c.Close() })
	r := bufio.NewReaderSize(c, 64<<10)
	if w.site.health.isVerified(p) {
		trustConn(c)
	}
	got, err := w.request(c, r, downloadRequest{Digest: w.blob.Digest, From: at, Redirected: sent})
	if !attend() {
		err = context.Cause(ctx)
	}
	if err == nil && got.size != 0 {
		return &NeighbourReader{Peer: p, Size: got.size, origin: got.origin, want: w, conn: c, r: r, remaining: got.size - at, rateMeter: rateMeter{due: minProgressBytes, sampleTime: time.Now()}}, nil, nil
	}
	_ = c.Close() // it says no more
	return nil, got.redirects, err
}

// request says what is wanted, and hears how long it is, or whom else to ask.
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

// Read gives the next bytes as they come. It fails where the neighbour holds back.
func (p *NeighbourReader) Read(b []byte) (int, error) {
	if p.remaining <= 0 {
		return 0, io.EOF
	}
	if p.failed != nil {
		return 0, p.failed
	}
	began, patience := time.Now(), p.want.site.idleTimeout()
	if p.origin != "" {
		patience += relayGrace
	}
	if err := p.conn.SetReadDeadline(began.Add(patience - p.waited)); err != nil {
		return 0, err
	}
	n, err := p.r.Read(b[:min(int64(len(b)), p.remaining)])
	p.remaining -= int64(n)
	p.received += int64(n)
	p.waited += time.Since(began)
	if p.received >= p.due {
		p.waited, p.due = 0, p.received+minProgressBytes
	}
	if n > 0 {
		p.measure(time.Now(), p.want.site.idleTimeout())
		return n, nil // what is wrong comes again
	}
	switch {
	case isTimeout(err):
		err = errNeighbourStalled
	case errors.Is(err, io.EOF):
		err = io.ErrUnexpectedEOF
	}
	if p.received == 0 || errors.Is(err, errNeighbourStalled) {
		p.want.markStalled(p.Peer)
	}
	p.failed = err
	return 0, err
}

// Close ends the taking.
func (p *NeighbourReader) Close() error { return p.conn.Close() }
