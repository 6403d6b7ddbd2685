package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// A file that only the registry filled, in order, is as long as what came of it:
// whoever asks for the blob later, also after the node was killed, goes on from there.
// One that peers wrote to is as long as the blob, and they know what is in it.

// fromRegistry gets what is missing from the registry, by ranges, each from the byte
// where the one before stopped.
func (l *layerDownload) fromRegistry(ctx context.Context, have []swarm.Extent, stall *transfers.Stall) error {
	f, err := os.OpenFile(l.puller.deps.Blobs.Partial(l.desc.Digest), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("opening partial download: %w", err)
	}
	missing := transfers.Gaps(have, l.desc.Size)
	var also *sequentialWriter
	if len(have) > 0 {
		err = f.Truncate(l.desc.Size)
	} else {
		also = &sequentialWriter{l: l, digester: l.desc.Digest.Algorithm().Digester(), ahead: l.puller.deps.Blobs.Ahead(l.desc.Digest)}
		l.lan.unverified = l.puller.isUnverified(l.desc.Digest)
		l.resumedBytes, err = l.resume(ctx, f, also, stall)
		missing = []swarm.Extent{{From: l.resumedBytes, To: l.desc.Size}}
	}
	if err == nil {
		err = l.fillAll(ctx, f, missing, also, stall)
	}
	if also != nil {
		err = errors.Join(err, also.ahead.End())
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if len(have) == 0 {
		if err = also.compare(); err == nil { // else what clients saw of the file stays
			err = l.puller.deps.Blobs.AdoptHashed(l.desc.Digest, l.desc.Size, l.desc.Digest)
		}
	} else {
		err = l.puller.deps.Blobs.Adopt(ctx, l.desc.Digest, l.desc.Size)
	}
	if err == nil {
		l.lan.want.OnVerified()
		l.clearUnverified()
	}
	return err
}

// sequentialWriter takes the bytes of a layer that comes from its first one on. Clients read what came
// from whom they asked for it, so up to the first byte that a neighbour gave.
type sequentialWriter struct {
	l        *layerDownload
	digester digest.Digester
	ahead    *blobs.Ahead
	n        int64
}

func (o *sequentialWriter) Write(b []byte) (int, error) {
	o.n += int64(len(b))
	o.ahead.Reached(o.n)
	if o.l.lan.unverified {
		o.l.partial.SetWritten(o.n)
	} else {
		o.l.partial.SetVerified(o.n)
	}
	return o.digester.Hash().Write(b)
}

func (o *sequentialWriter) compare() error {
	if got := o.digester.Digest(); got != o.l.desc.Digest {
		return fmt.Errorf("%w: %s, not %s", blobs.ErrDigestMismatch, got, o.l.desc.Digest)
	}
	return nil
}

// fillAll gets what is missing. Clients that wait see proven parts meanwhile.
func (l *layerDownload) fillAll(ctx context.Context, f *os.File, missing []swarm.Extent, also *sequentialWriter, stall *transfers.Stall) (err error) {
	if also != nil {
		var end func() error
		ctx, end = l.startPrefixVerifier(ctx, f)
		defer func() { err = cmp.Or(end(), err) }()
	}
	for _, gap := range missing {
		if err == nil {
			err = l.fill(ctx, f, gap, also, stall)
		}
	}
	return err
}

// resume reads what a transfer that was left brought from the registry, and tells how
// many bytes that is. What peers left, who are away now, gives way.
func (l *layerDownload) resume(ctx context.Context, f *os.File, also *sequentialWriter, stall *transfers.Stall) (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, fmt.Errorf("opening partial download: %w", err)
	}
	size := info.Size()
	if size >= l.desc.Size {
		if shown, _, _ := l.partial.State(); shown > 0 {
			return 0, nil // somebody reads it
		}
		if err := f.Truncate(0); err != nil {
			return 0, fmt.Errorf("emptying partial download: %w", err)
		}
		size = 0
	}
	if size == 0 {
		l.clearUnverified()
	}
	buf := make([]byte, 256<<10)
	for r := io.NewSectionReader(f, 0, size); ; {
		n, err := r.Read(buf)
		if n > 0 {
			if _, err := also.Write(buf[:n]); err != nil {
				return 0, err
			}
			stall.Progressed()
		}
		switch {
		case err == io.EOF:
			if size > 0 {
				l.setReason(fmt.Sprintf("it had been started before and continued at byte %d", size))
			}
			return size, nil
		case err != nil:
			return 0, fmt.Errorf("reading partial download: %w", err)
		case ctx.Err() != nil:
			return 0, context.Cause(ctx)
		}
	}
}

// fill gets one range, however often the registry breaks off. One that refuses parts is
// asked for all of it in the end.
func (l *layerDownload) fill(ctx context.Context, f *os.File, gap swarm.Extent, also *sequentialWriter, stall *transfers.Stall) error {
	whole := false
	for tries := 0; ; {
		n, err := l.fillOnce(ctx, f, gap, also, stall, whole)
		if gap.From += n; gap.From >= gap.To {
			return nil
		}
		var space error
		if space = errdefs.SpaceError(err); errors.Is(space, errdefs.ErrNoSpace) || ctx.Err() != nil {
			return space
		}
		if errors.Is(err, errPrefixMismatch) {
			return err
		}
		if errors.Is(err, errNeighbourSlow) {
			gap.From += l.race(ctx, f, gap, also, stall)
			continue
		}
		if errors.Is(err, errNeighbour) {
			l.setReason("a neighbour stopped sending")
			continue // those who are left, or the registry, go on
		}
		if n > 0 {
			tries = 0
			l.setReason(fmt.Sprintf("the registry stopped at byte %d and was asked for the rest", gap.From))
		} else if tries += attemptCost(err); tries >= upstreamTries || isPermanent(err) {
			if whole || gap.From == 0 || errors.Is(err, upstream.ErrRateLimited) {
				return errdefs.UpstreamError(err)
			}
			whole = true
			l.setReason(fmt.Sprintf("the registry does not continue from byte %d, so it was asked for all of it", gap.From))
		}
		if !retry.Sleep(ctx, time.Duration(tries)*200*time.Millisecond) {
			return errors.Join(context.Cause(ctx), err)
		}
	}
}

// attemptCost is how many tries one counts for that ended so: silence takes long.
func attemptCost(err error) int {
	var late net.Error
	if errors.Is(err, errRegistryStalled) || errors.As(err, &late) && late.Timeout() {
		return upstreamTries / 2
	}
	return 1
}

// errRegistryStalled: a registry gave nothing more of what it had begun to give.
var errRegistryStalled = fmt.Errorf("%w: it stopped answering", upstream.ErrUnreachable)

// errNeighbour: it was no registry that broke off.
var errNeighbour = errors.New("a neighbour sends no more")

// fillOnce gets what it can of a range at one place.
func (l *layerDownload) fillOnce(ctx context.Context, f *os.File, gap swarm.Extent, also *sequentialWriter, stall *transfers.Stall, whole bool) (done int64, err error) {
	ctx, leave := context.WithCancelCause(ctx)
	defer leave(nil)
	stall.Stop() // it may have to wait for its turn, and has limits of its own
	body, neighbour, from, err := l.open(ctx, gap, also != nil, whole)
	stall.Progressed()
	if err != nil {
		return 0, err
	}
	defer body.Close()
	patience := l.puller.deps.Transfers.PullConfig.Patience / 2 // so that the rest can be asked for before all is given up
	silence := time.AfterFunc(patience, func() { leave(errRegistryStalled) })
	defer silence.Stop()
	sending, last := transfers.PhaseRegistry, time.Now()
	if neighbour != "" {
		sending = transfers.PhaseNeighbours
	}
	sent := l.load.StartPhase(sending)
	done, err = l.copyRange(f, body, rangeCopy{gap: gap, from: from, tee: also, neighbour: neighbour, onProgress: func() {
		silence.Reset(patience)
		stall.Progressed()
		last = time.Now()
	}})
	if sent(); errors.Is(err, errNeighbour) {
		l.load.AddPhase(transfers.PhaseIdle, time.Since(last))
	}
	if errors.Is(context.Cause(ctx), errRegistryStalled) {
		err = errRegistryStalled
	}
	return done, err
}

// backgroundReadDelay is the time between two reads for what no client wants, while clients take something else. It
// leaves 1.3 MB/s, which no neighbour takes for silence.
const backgroundReadDelay = 50 * time.Millisecond

func (l *layerDownload) yieldToClients() {
	if l.background.Load() && l.puller.deps.Transfers.PullList.HasActiveClients() {
		time.Sleep(backgroundReadDelay)
	}
}

// rangeCopy is what is known of bytes that are written to the partial file.
type rangeCopy struct {
	gap        swarm.Extent
	from       int64 // where they begin; those before the gap are left out
	tee        *sequentialWriter
	neighbour  peer.ID // who gives them; "" is the registry
	onProgress func()  // is called when something came
}

// copyRange writes what comes, and tells how much of the gap that was.
func (l *layerDownload) copyRange(f *os.File, body io.Reader, p rangeCopy) (done int64, err error) {
	buf := make([]byte, 64<<10)
	for at := p.from; at < p.gap.To; {
		n, rerr := body.Read(buf)
		if n > 0 {
			p.onProgress()
			l.yieldToClients()
			if err := l.recordReceived(n, p.neighbour); err != nil {
				return done, err
			}
			known := min(int64(n), max(p.gap.From-at, 0))
			if err := l.compare(f, buf[:known], at, p); err != nil {
				return done, err
			}
			if fresh := buf[known:n]; len(fresh) > 0 {
				if _, err := f.WriteAt(fresh, p.gap.From+done); err != nil {
					return done, fmt.Errorf("writing download: %w", err)
				}
				if p.tee != nil {
					if _, err := p.tee.Write(fresh); err != nil {
						return done, err
					}
				}
				done += int64(len(fresh))
			}
			at += int64(n)
		}
		if rerr == nil && l.isTooSlow(body, p.gap.To-at) {
			rerr = errNeighbourSlow
		}
		if rerr != nil {
			if p.neighbour != "" {
				rerr = fmt.Errorf("%w: %w", errNeighbour, rerr)
			}
			return done, rerr
		}
	}
	return done, nil
}

// open opens what is missing of the layer, at a neighbour or, where none has it, at the
// registry, and tells where that begins: the registry is asked too for a little that neighbours
// gave before, which is compared, or for all where it has no parts.
func (l *layerDownload) open(ctx context.Context, gap swarm.Extent, inOrder, whole bool) (body io.ReadCloser, neighbour peer.ID, from int64, err error) {
	if inOrder && !whole {
		waited := l.load.StartPhase(transfers.PhaseIdle)
		part := l.lan.want.OpenFromNeighbour(ctx, gap.From)
		waited()
		if part != nil {
			return part, part.Peer, gap.From, nil
		}
	}
	from = gap.From
	if shown, _, _ := l.partial.State(); inOrder && l.lan.unverified && from-shown <= transfers.SmallGap {
		from = min(from, shown)
	}
	if whole {
		from = 0
	}
	queued := func() func() { return l.load.StartPhase(transfers.PhaseQueue) }
	body, err = l.puller.requestBlob(upstream.WithQueue(ctx, queued), l.ref, l.desc.Digest, from, gap.To)
	return body, "", from, err
}

// recordReceived notes bytes before they are written, and whose they are.
func (l *layerDownload) recordReceived(n int, neighbour peer.ID) error {
	if neighbour == "" {
		l.load.AddBytes(transfers.Sources{Upstream: int64(n)})
		l.puller.upstreamStats.bytes.Add(int64(n))
		return nil
	}
	l.load.AddBytes(transfers.Sources{Neighbours: int64(n)})
	l.lan.want.OnReceived()
	return l.recordNeighbour(neighbour)
}
