package lazypull

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// The swarm moves whole pieces of a blob, and pauses while containers read. So for a gzip layer of a release, a read gets
// its range from a holder, in blocks, and leaves them in the swarm's file.

const blockSize = 32 << 10

// A block is a part of a blob. Its data and err are valid once done is closed.
type block struct {
	blobfetch.Range
	done chan struct{}
	data []byte
	err  error
}

// A blockTable tracks the blocks of one blob, so that overlapping ranges request each once.
type blockTable struct {
	file *transfers.Prefill
	size int64

	mu        sync.Mutex
	requested map[int64]*block      // by offset
	failedAt  map[peer.ID]time.Time // when each holder last failed
	turn      int
}

func newBlockTable(file *transfers.Prefill, size int64) *blockTable {
	return &blockTable{file: file, size: size, requested: map[int64]*block{}, failedAt: map[peer.ID]time.Time{}}
}

// cover returns the blocks that cover r. The caller must download and finish those in due.
func (t *blockTable) cover(r blobfetch.Range) (all, due []*block) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for off := r.From - r.From%blockSize; off < r.To; off += blockSize {
		if b := t.requested[off]; b != nil {
			all = append(all, b)
			continue
		}
		b := &block{Range: blobfetch.Range{From: off, To: min(off+blockSize, t.size)}, done: make(chan struct{})}
		all = append(all, b)
		if data, ok := t.file.Get(b.Range); ok {
			b.data = data
			close(b.done)
		} else {
			t.requested[off], due = b, append(due, b)
		}
	}
	return all, due
}

func (t *blockTable) finish(b *block, data []byte, err error) {
	if err == nil {
		_ = t.file.Put(data, b.From) // on failure, the swarm downloads it again
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.requested, b.From)
	b.data, b.err = data, err
	close(b.done)
}

// usable returns the holders that have not failed lately. They take turns at coming first.
func (t *blockTable) usable(holders []peer.ID) []peer.ID {
	t.mu.Lock()
	defer t.mu.Unlock()
	holders = slices.DeleteFunc(holders, func(p peer.ID) bool { return time.Since(t.failedAt[p]) < windowPause })
	if len(holders) == 0 {
		return nil
	}
	t.turn = (t.turn + 1) % len(holders)
	return slices.Concat(holders[t.turn:], holders[:t.turn])
}

func (t *blockTable) markFailed(holder peer.ID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failedAt[holder] = time.Now()
}

// openBlocks opens a range of c's blob, and starts to download its missing blocks.
func (s *Starter) openBlocks(ctx context.Context, c *pendingLayer, r blobfetch.Range) (io.ReadCloser, error) {
	if r.Len() > 2*max(maxRunBytes, c.layout.PieceLength) {
		return nil, errors.New("the resume point is too far away")
	}
	all, due := c.blocks.cover(r)
	if len(due) > 0 {
		holders := c.blocks.usable(c.knownHolders())
		if len(holders) == 0 {
			s.fetchBlocks(c, due, nil) // fails them
			return nil, errNotAvailable
		}
		s.mu.Lock()
		s.spawn(func() { s.fetchBlocks(c, due, holders) }) // other ranges may share them, so this outlasts ctx
		s.mu.Unlock()
	}
	return io.NopCloser(&blockReader{ctx: ctx, blocks: all, left: r}), nil
}

func (s *Starter) fetchBlocks(c *pendingLayer, due []*block, holders []peer.ID) {
	for _, holder := range holders {
		n, err := s.fetchBlocksFrom(holder, c, due)
		if err == nil {
			return
		}
		due = due[n:]
		c.blocks.markFailed(holder)
	}
	for _, b := range due {
		c.blocks.finish(b, nil, errNotAvailable)
	}
}

// fetchBlocksFrom downloads blocks in order, and returns how many it has finished.
func (s *Starter) fetchBlocksFrom(holder peer.ID, c *pendingLayer, blocks []*block) (int, error) {
	stream, err := s.openStream(s.ctx, holder)
	if err != nil {
		return 0, err
	}
	defer stream.Close()
	var requests []request
	for _, b := range blocks {
		requests = append(requests, request{opBlock, blobOf(c.Mount), uint32(b.From / blockSize)})
	}
	if err := stream.send(requests...); err != nil {
		return 0, err
	}
	for i, b := range blocks {
		data, err := stream.receive(blockSize)
		if err == nil && int64(len(data)) != b.Len() {
			err = api.ErrMalformed
		}
		if err != nil {
			return i, err
		}
		c.blocks.finish(b, data, nil)
	}
	return len(blocks), nil
}

// A blockReader reads a range from the blocks that cover it, as they arrive.
type blockReader struct {
	ctx    context.Context
	blocks []*block
	left   blobfetch.Range
}

func (r *blockReader) Read(into []byte) (int, error) {
	if r.left.Len() == 0 {
		return 0, io.EOF
	}
	b := r.blocks[(r.left.From-r.blocks[0].From)/blockSize]
	select {
	case <-b.done:
	case <-r.ctx.Done():
		return 0, context.Cause(r.ctx)
	}
	if b.err != nil {
		return 0, b.err
	}
	n := copy(into, b.data[r.left.From-b.From:min(b.To, r.left.To)-b.From])
	r.left.From += int64(n)
	return n, nil
}
