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
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// A partial file that was written sequentially is as long as the data received, so a later download can resume at its
// end, even after a crash. A partial file written by the swarm has the blob's full size, and only the swarm can
// determine which pieces are valid.

// fromRegistry completes the blob and stores it. Despite its name, it may use nearby nodes as well as the registry.
// have lists the byte ranges already downloaded. An interrupted request resumes at the next missing byte.
func (l *layerDownload) fromRegistry(ctx context.Context, have []swarm.Extent, stall *transfers.Stall) error {
	f, err := os.OpenFile(l.puller.deps.Blobs.Partial(l.desc.Digest), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("opening partial download: %w", err)
	}
	missing := transfers.Gaps(have, l.desc.Size)
	var tee *sequentialWriter
	if len(have) > 0 {
		err = f.Truncate(l.desc.Size)
	} else {
		tee = &sequentialWriter{l: l, digester: l.desc.Digest.Algorithm().Digester(), ahead: l.puller.deps.Blobs.Ahead(l.desc.Digest)}
		l.lan.unverified = l.puller.isUnverified(l.desc.Digest)
		l.resumedBytes, err = l.resume(ctx, f, tee, stall)
		missing = []swarm.Extent{{From: l.resumedBytes, To: l.desc.Size}}
	}
	if err == nil {
		err = l.fillAll(ctx, f, missing, tee, stall)
	}
	var got digest.Digest
	if tee != nil {
		got, err = tee.digester.Digest(), errors.Join(err, tee.ahead.End())
	} else if err == nil {
		got, err = l.desc.Digest.Algorithm().FromReader(io.NewSectionReader(f, 0, l.desc.Size))
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err = l.adopt(got); err == nil {
		l.lan.want.OnVerified()
		l.clearUnverified()
	}
	return err
}

// sequentialWriter hashes a layer that is downloaded in order from its start, and publishes the progress. Clients may
// read bytes from the registry at once, but must wait at the first unverified byte from a neighbour.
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

// adopt stores the partial file, whose digest is got. On a mismatch it keeps the file, because clients have read part
// of it. The store alone would accept any file if somebody has pushed the blob meanwhile, and that blob would then get
// this download's origin.
func (l *layerDownload) adopt(got digest.Digest) error {
	if got != l.desc.Digest {
		return fmt.Errorf("%w: %s, not %s", blobs.ErrDigestMismatch, got, l.desc.Digest)
	}
	return l.puller.deps.Blobs.AdoptHashed(l.desc.Digest, l.desc.Size, got)
}

// fillAll downloads the layer's missing ranges into f. If tee is not nil, the download is sequential, and waiting
// clients receive the layer's first bytes as they are verified.
func (l *layerDownload) fillAll(ctx context.Context, f *os.File, missing []swarm.Extent, tee *sequentialWriter, stall *transfers.Stall) (err error) {
	if tee != nil {
		var end func() error
		ctx, end = l.startPrefixVerifier(ctx, f)
		defer func() { err = cmp.Or(end(), err) }()
	}
	for _, gap := range missing {
		if err == nil {
			err = l.fill(ctx, f, gap, tee, stall)
		}
	}
	return err
}

// resume feeds tee with the bytes that an interrupted download left at the start of f, so that they are hashed, and
// returns their number. It discards data left by a BitTorrent download.
func (l *layerDownload) resume(ctx context.Context, f *os.File, tee *sequentialWriter, stall *transfers.Stall) (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, fmt.Errorf("opening partial download: %w", err)
	}
	size := info.Size()
	if size >= l.desc.Size {
		if shown, _, _ := l.partial.State(); shown > 0 {
			return 0, nil // a client is reading the file, so do not truncate it
		}
		if err := f.Truncate(0); err != nil {
			return 0, fmt.Errorf("emptying partial download: %w", err)
		}
		size = 0
	}
	if size == 0 {
		l.clearUnverified()
		return 0, nil
	}
	buf := make([]byte, copyBufferSize)
	for r := io.NewSectionReader(f, 0, size); ; {
		n, err := r.Read(buf)
		if n > 0 {
			if _, err := tee.Write(buf[:n]); err != nil {
				return 0, err
			}
			stall.Progressed()
		}
		switch {
		case err == io.EOF:
			l.setReason(fmt.Sprintf("it had been started before and continued at byte %d", size))
			return size, nil
		case err != nil:
			return 0, fmt.Errorf("reading partial download: %w", err)
		case ctx.Err() != nil:
			return 0, context.Cause(ctx)
		}
	}
}

// fill downloads gap, a missing byte range of the blob, into f, resuming after interruptions. If range requests keep
// failing, it requests the whole blob. tee, if not nil, hashes the bytes as they arrive.
func (l *layerDownload) fill(ctx context.Context, f *os.File, gap swarm.Extent, tee *sequentialWriter, stall *transfers.Stall) error {
	whole := false
	for tries := 0; ; {
		n, err := l.fillOnce(ctx, f, gap, tee, stall, whole)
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
		if errors.Is(err, errRegistrySilent) {
			return errdefs.UpstreamError(err)
		}
		if errors.Is(err, errNeighbourSlow) {
			gap.From += l.race(ctx, f, gap, tee, stall)
			continue
		}
		if errors.Is(err, errNeighbour) {
			l.setReason("a neighbour stopped sending")
			continue // try another neighbour or the registry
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

// attemptCost returns how much of a download's retry limit the failure err uses up. Timeouts count extra because they
// take long.
func attemptCost(err error) int {
	var late net.Error
	if errors.Is(err, errRegistryStalled) || errors.As(err, &late) && late.Timeout() {
		return upstreamTries / 2
	}
	return 1
}

// errRegistryStalled means that a registry stopped sending in the middle of a response.
var errRegistryStalled = fmt.Errorf("%w: it stopped answering", upstream.ErrUnreachable)

// errNeighbour marks a read error that came from a neighbour rather than from the registry.
var errNeighbour = errors.New("the download from a neighbour failed")

// fillOnce downloads into f as much of the missing byte range gap as a single source delivers, and returns the number
// of bytes written. If whole is set, it requests the blob from byte 0, for registries whose range requests fail.
func (l *layerDownload) fillOnce(
	ctx context.Context, f *os.File, gap swarm.Extent, tee *sequentialWriter, stall *transfers.Stall, whole bool,
) (done int64, err error) {
	ctx, leave := context.WithCancelCause(ctx)
	defer leave(nil)
	stall.Stop() // open may wait in a queue, and has its own timeouts
	s, err := l.open(ctx, gap, tee != nil, whole)
	stall.Progressed()
	if err != nil {
		return 0, err
	}
	defer s.Close()
	idleTimeout := l.puller.deps.Transfers.PullConfig.Patience / 2 // leaves time to retry before the download times out
	silence := time.AfterFunc(idleTimeout, func() { leave(errRegistryStalled) })
	defer silence.Stop()
	sending, last := transfers.PhaseRegistry, time.Now()
	if s.neighbour != "" {
		sending = transfers.PhaseNeighbours
	}
	sent := l.transfer.StartPhase(sending)
	onProgress := func() {
		silence.Reset(idleTimeout)
		stall.Progressed()
		last = time.Now()
	}
	params := rangeCopy{gap: gap, from: s.from, tee: tee, neighbour: s.neighbour, origin: s.origin, onProgress: onProgress}
	done, err = l.copyRange(ctx, f, s.ReadCloser, params)
	if p, ok := s.ReadCloser.(*NeighbourReader); ok && tee != nil && tee.n == l.desc.Size &&
		tee.digester.Digest() == l.desc.Digest {
		p.verified = true
		l.partial.SetVerified(l.desc.Size) // clients need not wait for the fsync
	}
	if sent(); errors.Is(err, errNeighbour) {
		l.transfer.AddPhase(transfers.PhaseIdle, time.Since(last))
	}
	if errors.Is(context.Cause(ctx), errRegistryStalled) {
		err = errRegistryStalled
	}
	return done, err
}

const (
	// copyBufferSize is the most that a transfer copies at a time. With less, system calls take much of the CPU time.
	copyBufferSize = 256 << 10
	// While client pulls are active, a background download pauses for backgroundReadDelay after each read of up to
	// backgroundReadSize. That is about 1.3 MB/s, so nearby nodes receiving the blob do not consider it stalled.
	backgroundReadDelay = 50 * time.Millisecond
	backgroundReadSize  = 64 << 10
	// mountedLayerRate limits the download of a mounted layer while containers wait for reads, in bytes per second.
	mountedLayerRate = 512 << 10
)

func (l *layerDownload) readSize() int64 {
	if l.background.Load() {
		return backgroundReadSize
	}
	return copyBufferSize
}

func (l *layerDownload) yieldToClients(n int) {
	if l.puller.deps.Transfers.ReadPriority.MustYield(l.desc.Digest) {
		l.throttled = true
		time.Sleep(transferTime(int64(n), mountedLayerRate))
	}
	if l.background.Load() && l.puller.deps.Transfers.PullList.HasActiveClients() {
		time.Sleep(backgroundReadDelay)
	}
}

// rangeCopy holds the parameters for copying a response body into the partial file.
type rangeCopy struct {
	gap        swarm.Extent
	from       int64 // offset in the blob at which the response starts; may precede the missing range
	tee        *sequentialWriter
	origin     access.Origin
	neighbour  peer.ID // the sender; "" for the registry
	onProgress func()  // called whenever data arrives
}

// copyRange writes body to f, and returns how many bytes of the missing range p.gap it filled.
func (l *layerDownload) copyRange(ctx context.Context, f *os.File, body io.Reader, p rangeCopy) (done int64, err error) {
	if err := l.addOrigin(p.origin); err != nil {
		return 0, err
	}
	buf := make([]byte, min(l.readSize(), l.desc.Size))
	for at := p.from; at < p.gap.To; {
		if ctx.Err() != nil { // a neighbour's stream does not end with ctx
			return done, context.Cause(ctx)
		}
		n, rerr := body.Read(buf)
		if n > 0 {
			p.onProgress()
			l.yieldToClients(n)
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
		if rerr == nil && !l.throttled && l.isSlowRelay(body, p.gap.To-at) {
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

// recordReceived counts n bytes received from the peer neighbour, or from the registry if neighbour is "". Call it
// before writing the bytes.
func (l *layerDownload) recordReceived(n int, neighbour peer.ID) error {
	if neighbour == "" {
		l.countUpstream(int64(n))
		return nil
	}
	l.transfer.AddBytes(transfers.Sources{Neighbours: int64(n)})
	l.lan.want.OnReceived()
	return l.recordNeighbour(neighbour)
}

func (l *layerDownload) countUpstream(n int64) {
	l.transfer.AddBytes(transfers.Sources{Upstream: n})
	l.puller.upstreamStats.bytes.Add(n)
}
