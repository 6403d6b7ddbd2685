package transfers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// Content is a blob to be read. What is still on its way is read as it arrives:
// Read blocks at bytes that are not here yet, gives those of verified pieces only,
// and withholds the end until the digest of the whole matched. Seek never blocks.
type Content interface {
	io.ReadSeekCloser
	Size() int64
}

// fileContent is a blob that is here whole.
type fileContent struct {
	*os.File
	size int64
}

func (c *fileContent) Size() int64 { return c.size }

// CompleteFile gives the file of a content that is here whole, at its present place, so
// that it can be sent without being copied; nil for one that is on its way.
func CompleteFile(c Content) *os.File {
	if f, ok := c.(*fileContent); ok {
		return f.File
	}
	return nil
}

// OpenComplete opens a blob of the store.
func (t *Transfers) OpenComplete(d digest.Digest) (Content, error) {
	f, err := t.deps.Blobs.Open(d)
	if errdefs.IsNotFound(err) {
		return nil, fmt.Errorf("%w: %s", errdefs.ErrNotFound, d)
	}
	if err != nil {
		return nil, err
	}
	st, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &fileContent{f, st.Size()}, nil
}

// partialReader is a blob on its way.
type partialReader struct {
	ctx         context.Context
	transfers   *Transfers
	blob        *PartialBlob
	done        <-chan struct{} // closed when nobody brings it any more
	err         func() error    // why, after done
	release     func()
	prioritize  bool   // the swarm is to bring first what is read next
	onFirstRead func() // called before the first byte is waited for; nil: it comes by itself
	readState
}

// readState is how far a blob on its way was read.
type readState struct {
	f       *os.File // nil until the first bytes are here
	attempt int      // of f
	off     int64
	read    bool // something was read from f
}

// OpenPartial follows a blob that somebody brings. leave is called by Close.
func (t *Transfers) OpenPartial(ctx context.Context, d digest.Digest, size int64, done <-chan struct{}, err func() error, leave func()) *partialReader {
	a := t.PartialBlobs.Acquire(d, size)
	if have, serr := t.deps.Blobs.Stat(d); serr == nil && have == size {
		a.MarkComplete()
	}
	c := &partialReader{ctx: ctx, transfers: t, blob: a, done: done, err: err, release: leave, prioritize: true}
	a.setReaderOffset(c, 0)
	return c
}

// DisablePriority has it read what comes in whatever order the swarm brings it.
func (c *partialReader) DisablePriority() {
	c.prioritize = false
	c.blob.removeReader(c)
}

// OnFirstRead has begin called once somebody waits for a byte: until then nothing need come.
func (c *partialReader) OnFirstRead(begin func()) { c.onFirstRead = sync.OnceFunc(begin) }

// Rests reports whether nothing is to come unless somebody reads.
func (c *partialReader) Rests() bool { return c.onFirstRead != nil }

func (c *partialReader) Size() int64 { return c.blob.size }

func (c *partialReader) Close() error {
	var err error
	if c.f != nil {
		err = c.f.Close()
	}
	c.blob.removeReader(c)
	c.transfers.PartialBlobs.Release(c.blob)
	c.release()
	return err
}

func (c *partialReader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += c.off
	case io.SeekEnd:
		offset += c.blob.size
	}
	if offset < 0 {
		return 0, fmt.Errorf("%w: seeking before the first byte", errdefs.ErrBadRequest)
	}
	c.off = offset
	return offset, nil
}

// Unseen is how much of it is here already, as long as that is more than may be read yet. While
// it grows, waiting is not in vain.
func (c *partialReader) Unseen() int64 {
	shown, _, _ := c.blob.State()
	if here, _, _ := c.blob.Written(); here > shown {
		return here
	}
	return 0
}

// Await waits until the next byte may be read, or why not is known.
func (c *partialReader) Await(ctx context.Context) error {
	_, err := c.await(ctx)
	return err
}

func (c *partialReader) Read(b []byte) (int, error) {
	if c.off >= c.blob.size {
		return 0, io.EOF
	}
	if len(b) == 0 {
		return 0, nil
	}
	if c.prioritize {
		c.blob.setReaderOffset(c, c.off)
	}
	shown, err := c.await(c.ctx)
	if err != nil {
		return 0, fmt.Errorf("reading %s at byte %d: %w", c.blob.digest, c.off, err)
	}
	n, err := c.f.ReadAt(b[:min(int64(len(b)), shown-c.off)], c.off)
	if n > 0 {
		err = nil // what is wrong shows at the next byte
		c.read = true
	} else if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	c.off += int64(n)
	return n, err
}

// Skip waits until more is here, goes to the end of it, and tells how much that was. At the end of the blob, it
// gives io.EOF.
func (c *partialReader) Skip() (int64, error) {
	if c.off >= c.blob.size {
		return 0, io.EOF
	}
	if c.prioritize {
		c.blob.setReaderOffset(c, c.off)
	}
	shown, err := c.await(c.ctx)
	if err != nil {
		return 0, fmt.Errorf("waiting for %s at byte %d: %w", c.blob.digest, c.off, err)
	}
	n := shown - c.off
	c.off = shown
	return n, nil
}

// await waits for the next byte, and opens the file that has it.
func (c *partialReader) await(ctx context.Context) (int64, error) {
	if c.onFirstRead != nil {
		c.onFirstRead()
	}
	for {
		shown, turn, changed := c.blob.State()
		if turn != c.attempt {
			if c.read && !c.blob.canResume(c.attempt) {
				return 0, swarm.ErrWrongContent
			}
			if err := c.closeFile(); err != nil {
				return 0, err
			}
			c.attempt = turn
		}
		if shown > c.off {
			err := c.open()
			if _, now, _ := c.blob.State(); now != c.attempt {
				continue // it may be another file
			}
			return shown, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		case <-c.ctx.Done():
			return 0, context.Cause(c.ctx)
		case <-c.done:
			if shown, turn, _ := c.blob.State(); turn == c.attempt && shown > c.off {
				continue
			}
			if err := c.err(); err != nil {
				return 0, err
			}
			if _, err := c.transfers.deps.Blobs.Stat(c.blob.digest); err != nil {
				return 0, err
			}
			c.blob.MarkComplete()
		}
	}
}

func (c *partialReader) closeFile() error {
	if c.f == nil {
		return nil
	}
	err := c.f.Close()
	c.f = nil
	return err
}

// open opens the blob or what is here of it. Once open, it is the same file,
// wherever it is moved to.
func (c *partialReader) open() (err error) {
	if c.f != nil {
		return nil
	}
	for range 2 { // it may be moved in between
		if c.f, err = c.transfers.deps.Blobs.Open(c.blob.digest); err == nil {
			return nil
		}
		if c.f, err = os.Open(c.transfers.deps.Blobs.Partial(c.blob.digest)); err == nil {
			return nil
		}
		c.f = nil
	}
	return err
}
