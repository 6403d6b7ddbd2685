package transfers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// ErrRetracted ends a read that has returned provisional bytes, which were then discarded. Another read can succeed.
var ErrRetracted = fmt.Errorf("%w; a member may have a damaged copy, so pull again", swarmdefs.ErrWrongContent)

// Content is a readable blob that may still be downloading. Read blocks until bytes arrive that the reader may see
// ([PartialBlob]), and withholds the end until the whole digest matches. Seek never blocks.
type Content interface {
	io.ReadSeekCloser
	Size() int64
}

// fileContent is the Content of a completely stored blob.
type fileContent struct {
	*os.File
	size int64
}

// FileContent returns the Content of the complete blob in f, and takes ownership of f.
func FileContent(f *os.File, size int64) Content { return &fileContent{f, size} }

func (c *fileContent) Size() int64 { return c.size }

// CompleteFile returns the file behind c, at its current offset, so that it can be sent without copying. It returns
// nil if c is still downloading.
func CompleteFile(c Content) *os.File {
	if f, ok := c.(*fileContent); ok {
		return f.File
	}
	return nil
}

// partialReader is the Content of a blob that is still downloading.
type partialReader struct {
	ctx         context.Context
	transfers   *Transfers
	blob        *PartialBlob
	check       ReadCheck
	done        <-chan struct{} // closed when the download ends
	err         func() error    // the download's error; valid after done
	release     func()
	prioritize  bool        // ask the swarm for the pieces at the read offset first
	onFirstRead func()      // starts the download on demand; nil if it runs anyway
	withheld    atomic.Bool // the arriving bytes are not for this reader
	follows     atomic.Bool // it may see provisional bytes
	readState
}

// readState is the open file and the position of a partialReader.
type readState struct {
	f           *os.File // the blob's open file; nil until the first bytes arrive
	isStored    bool     // f is the complete blob, and the reader may see it
	attempt     int      // the download attempt that f belongs to
	off         int64
	expected    blobfetch.Set // see ExpectRange
	read        bool          // the reader has returned bytes of the blob
	hasFollowed bool          // it was offered provisional bytes of this attempt
}

// OpenPartial returns a reader for blob d while another goroutine downloads it. done closes when that download ends,
// and err then returns its error. Close calls leave.
func (t *Transfers) OpenPartial(
	ctx context.Context, d digest.Digest, size int64, check ReadCheck,
	done <-chan struct{}, err func() error, leave func(),
) *partialReader {
	a := t.PartialBlobs.Acquire(d, size)
	if have, serr := t.deps.Blobs.Stat(d); serr == nil && have == size {
		a.MarkComplete()
	}
	c := &partialReader{
		ctx:        ctx,
		transfers:  t,
		blob:       a,
		check:      check,
		done:       done,
		err:        err,
		release:    leave,
		prioritize: true,
	}
	a.setWanted(c, blobfetch.Set{{}})
	return c
}

// DisablePriority stops c's read offset from influencing the order in which pieces are downloaded.
func (c *partialReader) DisablePriority() {
	c.prioritize = false
	c.blob.removeReader(c)
}

// ExpectRange adds [from, to) to the ranges that will be read, so that they can be downloaded first.
func (c *partialReader) ExpectRange(from, to int64) {
	c.expected = c.expected.With(blobfetch.Range{From: from, To: to})
	c.follows.Store(c.check.MayFollow && to-from == c.blob.size)
}

// OnFirstRead registers begin, which starts the download, to be called when a read first waits for data.
func (c *partialReader) OnFirstRead(begin func()) { c.onFirstRead = sync.OnceFunc(begin) }

// Rests reports whether the blob's download is lazy: it stays idle until a read needs its data.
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
		return 0, fmt.Errorf("%w: seeking before the first byte", api.ErrBadRequest)
	}
	c.off = offset
	return offset, nil
}

// Unseen returns the total bytes downloaded so far if some of them are still hidden from readers, pending
// verification. Otherwise it returns 0. A growing value shows that the download is progressing although reads block.
func (c *partialReader) Unseen() int64 {
	readable, _, _ := c.blob.State()
	written, _, _ := c.blob.Written()
	if written = max(written, c.blob.stored().Have.Len()); written > readable || c.withheld.Load() {
		return written
	}
	return 0
}

// Await blocks until the next byte is readable, the download fails, or ctx ends. At the blob's end it returns at once.
func (c *partialReader) Await(ctx context.Context) error {
	if c.off >= c.blob.size {
		return nil
	}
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
	readable, err := c.await(c.ctx)
	if err != nil {
		return 0, fmt.Errorf("reading %s at byte %d: %w", c.blob.digest, c.off, err)
	}
	n, err := c.f.ReadAt(b[:min(int64(len(b)), readable-c.off)], c.off)
	if !c.isStillReadable() {
		return c.Read(b) // another writer has come in between
	}
	if n > 0 {
		err = nil // the next Read reports the error
		c.read = true
	} else if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	c.off += int64(n)
	return n, err
}

// NextSection waits for readable bytes, and returns their number and the file, positioned at the first. The caller
// seeks c past those that it has used. Unlike Read, it does not notice a writer that replaces them meanwhile.
func (c *partialReader) NextSection() (*os.File, int64, error) {
	readable, err := c.await(c.ctx)
	if err == nil {
		_, err = c.f.Seek(c.off, io.SeekStart)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("reading %s at byte %d: %w", c.blob.digest, c.off, err)
	}
	c.read = true
	return c.f, readable - c.off, nil
}

// Skip waits for readable bytes, seeks past them, and returns their number. It returns io.EOF at the end of the blob.
func (c *partialReader) Skip() (int64, error) {
	if c.blob.size == 0 {
		return 0, cmp.Or(c.awaitEmpty(), io.EOF)
	}
	if c.off >= c.blob.size {
		return 0, io.EOF
	}
	readable, err := c.await(c.ctx)
	if err != nil {
		return 0, fmt.Errorf("waiting for %s at byte %d: %w", c.blob.digest, c.off, err)
	}
	n := readable - c.off
	c.off = readable
	return n, nil
}

// awaitEmpty waits until an empty blob is stored. It has no last byte whose arrival would say so.
func (c *partialReader) awaitEmpty() error {
	if c.blob.IsComplete() {
		return nil
	}
	if c.onFirstRead != nil {
		c.onFirstRead()
	}
	select {
	case <-c.done:
		return c.err()
	case <-c.ctx.Done():
		return context.Cause(c.ctx)
	}
}

// await waits until the blob's next byte is readable, and opens the file that has it. It returns the offset up to
// which the blob is readable.
func (c *partialReader) await(ctx context.Context) (int64, error) {
	if c.onFirstRead != nil {
		c.onFirstRead()
	}
	wanted, isPart := nextRanges(c.expected, c.off, c.blob.size)
	if c.prioritize {
		c.blob.setWanted(c, wanted)
	}
	kind := readWhole
	if isPart {
		kind = readPart
	} else if c.follows.Load() {
		kind = readFollowing
	}
	for {
		view := c.blob.viewFrom(c.off, kind)
		if err := c.joinAttempt(view.attempt); err != nil {
			return 0, err
		}
		if view.end > c.off {
			ok, err := c.open(c.blob.IsComplete())
			if _, now, _ := c.blob.State(); now != c.attempt {
				continue // the download restarted, so the file may have changed
			}
			if ok || err != nil {
				c.hasFollowed = c.hasFollowed || view.isProvisional
				return view.end, err
			}
		}
		select {
		case <-view.changed:
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		case <-c.ctx.Done():
			return 0, context.Cause(c.ctx)
		case <-c.done:
			if now := c.blob.viewFrom(c.off, kind); now.attempt == c.attempt && now.end > view.end {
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

// joinAttempt moves c to the given download attempt, unless that has discarded bytes which c has returned.
func (c *partialReader) joinAttempt(attempt int) error {
	switch {
	case attempt == c.attempt:
		return nil
	case c.read && c.hasFollowed:
		return ErrRetracted
	case c.read && !c.blob.canResume(c.attempt):
		return swarmdefs.ErrWrongContent
	}
	c.attempt, c.hasFollowed = attempt, false
	return c.closeFile()
}

func (c *partialReader) closeFile() error {
	if c.f == nil {
		return nil
	}
	err := c.f.Close()
	c.f, c.isStored = nil, false
	return err
}

// open opens the stored blob if it is complete, and else its partial file. ok is false if the reader must wait.
func (c *partialReader) open(isComplete bool) (ok bool, err error) {
	if isComplete && !c.isStored {
		_ = c.closeFile() // read-only
		c.f, err = c.check.Stored()
		c.isStored = err == nil
	}
	if isComplete {
		return c.isStored, err
	}
	ok = c.transfers.MayRead(c.blob.digest, c.check)
	if c.withheld.Store(!ok); !ok || c.f != nil {
		return ok, nil
	}
	c.f, err = os.Open(c.transfers.deps.Blobs.Partial(c.blob.digest))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil // it is being moved into the store
	}
	return err == nil, err
}

// isStillReadable repeats the checks of await after a read.
func (c *partialReader) isStillReadable() bool {
	if c.isStored {
		return true
	}
	ok := c.transfers.MayRead(c.blob.digest, c.check)
	_, attempt, _ := c.blob.State()
	return ok && attempt == c.attempt
}
