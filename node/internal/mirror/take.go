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

	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/problem"
)

const (
	// leastSilence is how long a neighbour may give nothing: a registry takes its time for the
	// first byte, and with less several nodes would ask it.
	leastSilence = 3 * time.Second
	// passedOnLater is how much longer one may who passes on what another gives: it waits for
	// that one as long itself, and then finds somebody else.
	passedOnLater = time.Second
	// leastOf is what comes in that time from one who does not hold back.
	leastOf = 64 << 10
	// maxTried bounds the neighbours tried at one time, as each sends the taker on.
	maxTried = 16
)

// silence is how long a neighbour may give nothing: longer where answers are waited for longer.
func (s *Site) silence() time.Duration { return max(leastSilence, 3*s.cfg.AnswerWithin) }

// errHoldsBack: a neighbour gives what it promised too slowly, or not at all.
var errHoldsBack = errors.New("a neighbour sends nothing")

// Part is a blob from a byte on, as it comes from a neighbour. Nobody vouches for its bytes
// before the digest of the whole does.
type Part struct {
	Peer peer.ID
	Size int64 // of the whole blob

	by     peer.ID // whom Peer had it from, as that one says; "" where it vouches for it
	want   *Want
	conn   net.Conn
	r      *bufio.Reader
	left   int64
	failed error
	pace
}

// pace is how fast a neighbour gives.
type pace struct {
	got    int64         // in all
	waited time.Duration // for the next leastOf bytes
	due    int64         // of got, when these are here

	since time.Time // then a rate was taken
	then  int64     // of got
	rate  int64     // in the time before, bytes a second; 0: it is not known yet
}

// measure takes the rate over as long a time as a neighbour may be silent: a shorter pause does not make it slow.
func (p *pace) measure(now time.Time, over time.Duration) {
	if took := now.Sub(p.since); took >= over {
		p.rate = max(1, int64(float64(p.got-p.then)/took.Seconds()))
		p.since, p.then = now, p.got
	}
}

// Rate is how many bytes a second come, 0 before that is known.
func (p *Part) Rate() int64 { return p.rate }

// TooSlow leaves the neighbour alone for a while: the registry gives more.
func (p *Part) TooSlow() { p.want.site.people.passOver(p.Peer, neighbourSilentFor) }

// take tries neighbours, and whom they send it to, until one gives the blob.
func (w *Want) take(ctx context.Context, from []peer.ID, at int64) *Part {
	sent := len(from) // those from there on were named by others
	vain := slices.Clone(from)
	for i := 0; i < len(from) && i < maxTried; i++ {
		part, ask, err := w.takeFrom(ctx, from[i], at, i >= sent)
		if err != nil {
			w.site.log.Debug("neighbour does not give a blob", "peer", from[i], "digest", w.blob.Digest, "err", err)
		}
		switch {
		case part != nil:
			w.follows(part.Peer, part.by)
			w.takes(part)
			return part
		case isLate(err):
			w.holdsBack(from[i])
			return nil
		}
		if w.isMisled(from[i], ask) {
			vain = slices.DeleteFunc(vain, func(p peer.ID) bool { return p == from[i] })
		}
		for _, p := range ask {
			if !slices.Contains(from, p) && w.mayAsk(p) {
				from = append(from, p)
			}
		}
	}
	w.inVain(vain)
	return nil
}

// mayAsk reports whether one whom a neighbour names may be asked: it does not know who gave
// nothing here, or wrong bytes.
func (w *Want) mayAsk(p peer.ID) bool {
	return p != w.site.Net.ID() && w.site.IsNeighbour(p) && !w.site.people.isSilent(p, time.Now()) && !slices.Contains(w.lied, p)
}

func isLate(err error) bool {
	var late net.Error
	return errors.Is(err, errHoldsBack) || errors.As(err, &late) && late.Timeout()
}

// holdsBack leaves a neighbour alone who gave nothing.
func (w *Want) holdsBack(p peer.ID) {
	w.site.people.passOver(p, neighbourSilentFor)
	w.silent++
}

// takeFrom asks one neighbour for the bytes from one on. It answers when it has some of them.
func (w *Want) takeFrom(ctx context.Context, p peer.ID, at int64, sent bool) (part *Part, ask []peer.ID, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, w.site.silence(), errHoldsBack)
	defer cancel()
	c, err := w.site.Around.OpenStream(ctx, p)
	if err != nil {
		return nil, nil, errors.Join(err, context.Cause(ctx))
	}
	attend := context.AfterFunc(ctx, func() { _ = c.Close() })
	r := bufio.NewReaderSize(c, 64<<10)
	if w.site.people.isRight(p) {
		trust(c)
	}
	got, err := w.request(c, r, takeRequest{Digest: w.blob.Digest, From: at, Sent: sent})
	if !attend() {
		err = context.Cause(ctx)
	}
	if err == nil && got.size != 0 {
		return &Part{Peer: p, Size: got.size, by: got.by, want: w, conn: c, r: r, left: got.size - at, pace: pace{due: leastOf, since: time.Now()}}, nil, nil
	}
	_ = c.Close() // it says no more
	return nil, got.ask, err
}

// request says what is wanted, and hears how long it is, or whom else to ask.
func (w *Want) request(c net.Conn, r *bufio.Reader, q takeRequest) (taken, error) {
	if _, err := c.Write(append(peers.Encode(q), '\n')); err != nil {
		return taken{}, err
	}
	line, err := readLine(r)
	if err != nil {
		return taken{}, err
	}
	got, err := decodeTaken(line)
	if err == nil && got.size != 0 && (w.blob.Size != 0 && got.size != w.blob.Size || got.size < q.From) {
		err = fmt.Errorf("%w: a blob of %d bytes, not %d", problem.ErrGarbage, got.size, w.blob.Size)
	}
	return got, err
}

// Read gives the next bytes as they come. It fails where the neighbour holds back.
func (p *Part) Read(b []byte) (int, error) {
	if p.left <= 0 {
		return 0, io.EOF
	}
	if p.failed != nil {
		return 0, p.failed
	}
	began, patience := time.Now(), p.want.site.silence()
	if p.by != "" {
		patience += passedOnLater
	}
	if err := p.conn.SetReadDeadline(began.Add(patience - p.waited)); err != nil {
		return 0, err
	}
	n, err := p.r.Read(b[:min(int64(len(b)), p.left)])
	p.left -= int64(n)
	p.got += int64(n)
	p.waited += time.Since(began)
	if p.got >= p.due {
		p.waited, p.due = 0, p.got+leastOf
	}
	if n > 0 {
		p.measure(time.Now(), p.want.site.silence())
		return n, nil // what is wrong comes again
	}
	switch {
	case isLate(err):
		err = errHoldsBack
	case errors.Is(err, io.EOF):
		err = io.ErrUnexpectedEOF
	}
	if p.got == 0 || errors.Is(err, errHoldsBack) {
		p.want.holdsBack(p.Peer)
	}
	p.failed = err
	return 0, err
}

// Close ends the taking.
func (p *Part) Close() error { return p.conn.Close() }
