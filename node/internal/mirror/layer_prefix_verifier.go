package mirror

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/dockchains/dockchain/node/blobs"
)

const (
	// prefixDelay is how long a client may go without data while unverified bytes from nearby nodes are withheld from
	// it. After that, a small range is checked against the registry and sent, because clients give up after 15 to 30
	// seconds.
	prefixDelay = 8 * time.Second
	// prefixSize is how many bytes from nearby nodes are checked against the registry in one request. Waiting clients
	// receive them prefixStep bytes at a time.
	prefixSize = 16 << 10
	prefixStep = 1 << 10
	// prefixStepInterval is the pause between the small portions of verified data that keep a waiting client from
	// timing out. prefixTimeout limits the registry request that verifies them.
	prefixStepInterval = 4 * time.Second
	prefixTimeout      = 10 * time.Second
)

// errPrefixMismatch means that bytes from a neighbour differ from the registry's.
var errPrefixMismatch = fmt.Errorf("%w: a neighbour's data differs from the registry's", blobs.ErrDigestMismatch)

// A prefixVerifier keeps clients from timing out while a layer arrives from neighbours. Such data is normally withheld
// until the whole digest matches. The verifier compares the first bytes with the registry's and releases them slowly.
// If the registry is unreachable, clients just wait.
type prefixVerifier struct {
	l        *layerDownload
	f        *os.File
	verified int64 // the downloaded bytes before this offset match the registry's

	visible int64     // bytes of the layer that clients could read at the last check
	since   time.Time // when the number of bytes that clients can read last changed
}

// startPrefixVerifier keeps waiting clients from timing out, until end is called. In the background, it checks small
// parts of the data that nearby nodes sent to f against the registry, and releases them to clients. On a mismatch, the
// returned context is cancelled and end returns errPrefixMismatch.
func (l *layerDownload) startPrefixVerifier(ctx context.Context, f *os.File) (_ context.Context, end func() error) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() {
		err := (&prefixVerifier{l: l, f: f}).run(ctx)
		cancel()
		ended <- err
	}()
	return ctx, func() error {
		cancel()
		return <-ended
	}
}

// run checks every second whether clients have waited too long for layer data, and if so releases a few bytes that it
// has compared with the registry's. It runs until ctx ends, or returns errPrefixMismatch if the bytes differ.
func (p *prefixVerifier) run(ctx context.Context) error {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	p.since = time.Now()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return nil
		}
		switch err := p.poll(ctx); {
		case errors.Is(err, errPrefixMismatch):
			return err
		case err != nil && ctx.Err() == nil:
			p.since = time.Now() // retry later
			p.l.puller.log.Debug("cannot verify neighbours' data against the registry", "digest", p.l.desc.Digest, "err", err)
		}
	}
}

func (p *prefixVerifier) poll(ctx context.Context) error {
	partial := p.l.partial
	shown, _, _ := partial.State()
	if shown != p.visible {
		p.visible, p.since = shown, time.Now()
	}
	wait := prefixDelay
	if p.verified > shown {
		wait = prefixStepInterval
	}
	if time.Since(p.since) < wait || !partial.IsAwaited(shown, prefixSize) {
		return nil
	}
	if p.verified <= shown {
		here, _, _ := partial.Written()
		to := min(shown+prefixSize, p.l.desc.Size)
		if here < to {
			return nil // not enough data has arrived yet
		}
		if err := p.verifyRange(ctx, shown, to); err != nil {
			return err
		}
		p.verified = to
	}
	partial.SetVerified(min(shown+prefixStep, p.verified))
	return nil
}

// verifyRange compares a range of the partial file with the same range from the registry.
func (p *prefixVerifier) verifyRange(ctx context.Context, from, to int64) error {
	ctx, cancel := context.WithTimeout(ctx, prefixTimeout)
	defer cancel()
	body, _, err := p.l.puller.requestBlob(ctx, p.l.who, p.l.ref, p.l.desc.Digest, from, to)
	if err != nil {
		return err
	}
	defer body.Close()
	theirs, ours := make([]byte, to-from), make([]byte, to-from)
	n, err := io.ReadFull(body, theirs)
	if cerr := p.l.recordReceived(n, ""); err != nil || cerr != nil {
		return errors.Join(err, cerr)
	}
	if _, err := p.f.ReadAt(ours, from); err != nil {
		return fmt.Errorf("reading partial download: %w", err)
	}
	if !bytes.Equal(ours, theirs) {
		return errPrefixMismatch
	}
	return nil
}

// compare checks theirs, the registry's bytes at offset at, against the bytes that nearby nodes sent to f. Once all
// bytes before the missing range p.gap match, it marks those nodes' data as verified.
func (l *layerDownload) compare(f *os.File, theirs []byte, at int64, p rangeCopy) error {
	if !l.lan.unverified || p.neighbour != "" || p.tee == nil || p.from >= p.gap.From {
		return nil
	}
	ours := make([]byte, len(theirs))
	if _, err := f.ReadAt(ours, at); err != nil {
		return fmt.Errorf("reading partial download: %w", err)
	}
	if !bytes.Equal(ours, theirs) {
		return errPrefixMismatch
	}
	if at+int64(len(theirs)) == p.gap.From {
		l.lan.want.OnVerified()
		l.clearUnverified()
	}
	return nil
}

// restart discards the partial download. If keep is set, it preserves the prefix that clients have seen, so that they
// can continue reading. It replaces the file, because neighbours may still be reading the old one.
func (l *layerDownload) restart(keep bool) error {
	path := l.puller.deps.Blobs.Partial(l.desc.Digest)
	shown, _, _ := l.partial.State()
	old, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		l.partial.Restart()
		return nil
	}
	if err != nil {
		return fmt.Errorf("opening partial download: %w", err)
	}
	defer old.Close() // read-only
	if err := os.Remove(path); err != nil {
		return fmt.Errorf("removing partial download: %w", err)
	}
	if !keep || shown == 0 {
		l.partial.Restart()
		return nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		_, err = io.Copy(f, io.LimitReader(old, shown))
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return fmt.Errorf("saving the progress of a download: %w", err)
	}
	l.partial.Rewind()
	return nil
}
