package mirror

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"sync/atomic"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// A torrentReader reads a layer in order while BitTorrent downloads it. BitTorrent writes pieces before it verifies
// them, so it gets a file of its own. Pieces that have been read are freed, where the system can do that.
type torrentReader struct {
	f        *os.File
	size     int64
	off      int64
	verified atomic.Int64 // bytes from the start
	freed    int64
	alive    chan struct{} // receives a value whenever the download reports
	cancel   context.CancelFunc
	done     chan struct{}
	err      error // valid after done
}

// freeStep is how many bytes a torrentReader frees at a time.
const freeStep = 4 << 20

// openTorrent runs fetch for job in the background, and returns the content from offset from on.
func openTorrent(
	ctx context.Context, job swarmdefs.Job, from int64, fetch func(context.Context, swarmdefs.Job) error,
) (io.ReadCloser, error) {
	f, err := os.OpenFile(job.Partial, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	piece := metainfo.PieceLength(job.Size)
	// Mark the pieces before from as verified, so that they are not downloaded. The swarm accepts that only for a piece
	// that has data in the file, so write one byte into each.
	for end := piece; end <= from; end += piece {
		if _, err := f.WriteAt([]byte{1}, end-1); err != nil {
			return nil, errors.Join(err, f.Close(), os.Remove(job.Partial))
		}
		job.Verified = []swarmdefs.Extent{{To: end}}
	}
	r := &torrentReader{f: f, size: job.Size, off: from, alive: make(chan struct{}, 1), done: make(chan struct{})}
	job.Content = r
	job.Near = func() (int64, bool) { return max(from, r.verified.Load()), true }
	job.Progress = func(swarmdefs.Progress) { r.Pass(0) } // job.Patience decides when it has stalled
	ctx, r.cancel = context.WithCancel(ctx)
	go func() {
		defer close(r.done)
		r.err = fetch(ctx, job)
	}()
	return r, nil
}

// Pass records that n more bytes of the file are verified, and wakes a waiting Read. It implements [swarm.Passer], so
// that the download does not copy those bytes to r.
func (r *torrentReader) Pass(n int64) bool {
	r.verified.Add(n)
	select {
	case r.alive <- struct{}{}:
	default:
	}
	return true
}

func (r *torrentReader) Write(b []byte) (int, error) {
	r.Pass(int64(len(b)))
	return len(b), nil
}

// Read returns verified bytes of the layer. It returns 0 and no error if the download has reported progress, but the
// next piece is still missing.
func (r *torrentReader) Read(b []byte) (int, error) {
	if r.verified.Load() <= r.off {
		select {
		case <-r.alive:
		case <-r.done:
			if r.verified.Load() <= r.off {
				return 0, cmp.Or(r.err, io.EOF)
			}
		}
	}
	n, err := r.f.ReadAt(b[:min(int64(len(b)), max(r.verified.Load()-r.off, 0))], r.off)
	if r.off += int64(n); r.off == r.size {
		// Wait for the download's final verification, which Close would cancel.
		<-r.done
	} else if end := r.off / freeStep * freeStep; end > r.freed {
		punchHole(r.f, r.freed, end-r.freed)
		r.freed = end
	}
	return n, err
}

func (r *torrentReader) Close() error {
	r.cancel()
	<-r.done
	return errors.Join(r.f.Close(), os.Remove(r.f.Name()))
}
