package testnet

import (
	"io"
	"sync"
	"sync/atomic"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Dam stalls a seeder's file reads after a fixed number of bytes, until Open is called. It counts bytes rather than
// comparing offsets, because a seeder serves requests one at a time and offers its pieces in random order.
type Dam struct {
	remaining atomic.Int64 // bytes that may still be read before reads block
	open      chan struct{}
	once      sync.Once
}

// NewDam returns a Dam that blocks reads after the given number of bytes.
func NewDam(after int64) *Dam {
	d := &Dam{open: make(chan struct{})}
	d.remaining.Store(after)
	return d
}

// Open unblocks all pending and future reads.
func (d *Dam) Open() { d.once.Do(func() { close(d.open) }) }

// Before wraps files so that their reads count against the dam's byte limit. Files no larger than the limit are
// returned unchanged.
func (d *Dam) Before(files []metainfo.Source) []metainfo.Source {
	out, after := make([]metainfo.Source, len(files)), d.remaining.Load()
	for i, f := range files {
		out[i] = f
		if f.Size <= after {
			continue
		}
		out[i] = metainfo.Source{Path: f.Path, Size: f.Size, Open: func() (io.ReaderAt, io.Closer, error) {
			r, c, err := open(f)
			return blockingReader{r, d}, c, err
		}}
	}
	return out
}

type blockingReader struct {
	io.ReaderAt
	dam *Dam
}

func (r blockingReader) ReadAt(b []byte, off int64) (int, error) {
	if r.dam.remaining.Add(-int64(len(b))) < 0 {
		<-r.dam.open
	}
	return r.ReaderAt.ReadAt(b, off)
}
