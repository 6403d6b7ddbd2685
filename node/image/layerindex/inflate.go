package layerindex

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"
)

// The tar passes from the goroutine that decompresses it to the one that hashes and writes it in this many buffers.
const inflateBuffers, inflateBufferSize = 4, 256 << 10

var (
	// ErrWrongBlob means that the bytes of a layer do not have its digest.
	ErrWrongBlob = errors.New("the blob does not match its digest")
	// ErrBadLayer means that a blob has the right digest, but does not decompress to a tar within the limit.
	ErrBadLayer = errors.New("the layer cannot be decompressed")
)

// A Tar describes the uncompressed content of a layer.
type Tar struct {
	DiffID   digest.Digest
	Size     int64
	Index    []byte
	IndexErr error // why Index is nil
}

// Inflate reads the layer with the digest blob once. It verifies the layer, writes its tar of at most limit bytes to out,
// and hashes and indexes that tar. Errors of layer and out never match [ErrBadLayer].
func Inflate(ctx context.Context, out io.Writer, layer io.Reader, blob digest.Digest, limit int64) (Tar, error) {
	if err := blob.Validate(); err != nil {
		return Tar{}, err
	}
	g, ctx := errgroup.WithContext(ctx)
	diffID := digest.SHA256.Digester()
	pipe := newTarPipe(ctx, io.MultiWriter(out, diffID.Hash()))
	g.Go(func() error {
		verifier := blob.Verifier()
		source := &stickyReader{ctx: ctx, r: io.TeeReader(layer, verifier)}
		bad := pipe.fill(source, limit)
		_, err := io.Copy(io.Discard, source)
		switch {
		case err != nil:
			return err
		case !verifier.Verified():
			return ErrWrongBlob
		case bad != nil:
			return cmp.Or(ctx.Err(), fmt.Errorf("%w: %w", ErrBadLayer, bad))
		}
		return nil
	})
	var t Tar
	g.Go(func() error {
		r := &stickyReader{ctx: ctx, r: pipe}
		t.Index, _, t.IndexErr = BuildFrom(ctx, r) // r repeats every error that is not about the tar's format
		_, err := io.Copy(io.Discard, r)
		return cmp.Or(err, ctx.Err())
	})
	err := g.Wait()
	t.DiffID, t.Size = diffID.Digest(), pipe.size
	return t, err
}

// A stickyReader repeats its first error, and fails once ctx is done.
type stickyReader struct {
	ctx context.Context
	r   io.Reader
	err error
}

func (s *stickyReader) Read(b []byte) (n int, _ error) {
	s.err = cmp.Or(s.err, s.ctx.Err())
	if s.err == nil {
		n, s.err = s.r.Read(b)
	}
	return n, s.err
}

// A tarPipe carries a tar from fill to Read, which also writes it to out in whole buffers.
type tarPipe struct {
	ctx         context.Context
	out         io.Writer
	empty, full chan []byte
	size        int64 // written by fill

	buffer, unread []byte // of Read
}

func newTarPipe(ctx context.Context, out io.Writer) *tarPipe {
	p := &tarPipe{ctx: ctx, out: out, empty: make(chan []byte, inflateBuffers), full: make(chan []byte, inflateBuffers)}
	for range inflateBuffers - 1 { // Read returns one more at first
		p.empty <- nil
	}
	return p
}

func (p *tarPipe) fill(layer io.Reader, limit int64) error {
	defer close(p.full)
	z, err := OpenTar(layer, MaxZstdWindow)
	if err != nil {
		return err
	}
	defer z.Close()
	for err == nil {
		var b []byte
		select {
		case b = <-p.empty:
		case <-p.ctx.Done():
			return p.ctx.Err()
		}
		// io.ReadFull would confuse a truncated layer with a short last buffer.
		for b = slices.Grow(b[:0], inflateBufferSize); err == nil && len(b) < cap(b); {
			var n int
			n, err = z.Read(b[len(b):cap(b)])
			b = b[:len(b)+n]
		}
		p.size += int64(len(b))
		if p.size > limit {
			return fmt.Errorf("it has more than %d bytes", limit)
		}
		p.full <- b
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func (p *tarPipe) Read(b []byte) (int, error) {
	for len(p.unread) == 0 {
		p.empty <- p.buffer
		next, ok := <-p.full
		if !ok {
			return 0, io.EOF
		}
		if _, err := p.out.Write(next); err != nil {
			return 0, err
		}
		p.buffer, p.unread = next, next
	}
	n := copy(b, p.unread)
	p.unread = p.unread[n:]
	return n, nil
}
