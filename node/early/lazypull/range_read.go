package lazypull

import (
	"bytes"
	"context"
	"io"
	"time"

	"github.com/dockchains/dockchain/internal/inflate/gzipat"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// runTimeout is how long a run waits for the next bytes of its blob.
const runTimeout = 20 * time.Second

// readRun reads the pieces of r from their blob, and writes those that match their hashes.
func (s *Starter) readRun(r run) error {
	c := r[0].layer
	from, length := c.layout.Extent(r[0].piece)
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	stalled := time.AfterFunc(runTimeout, cancel)
	defer stalled.Stop()
	tar, err := s.openTar(ctx, c, blobfetch.Range{From: from, To: min(from+int64(len(r))*length, c.Size)})
	if err != nil {
		return err
	}
	defer tar.blob.Close()
	watched := progressReader{tar, func() {
		stalled.Reset(runTimeout)
		s.downloader.markReceived(c)
	}}
	if _, err := io.CopyN(io.Discard, watched, from-tar.from); err != nil {
		return err
	}
	buffer := make([]byte, length)
	for _, w := range r {
		_, n := c.layout.Extent(w.piece)
		if _, err := io.ReadFull(watched, buffer[:n]); err != nil {
			return err
		}
		if _, err := c.layout.Verify(w.piece, bytes.NewReader(buffer[:n])); err != nil {
			return err
		}
		c.fromBlob.Store(w.piece, true)
		s.downloader.deliver(w, buffer[:n])
	}
	return nil
}

// A progressReader reports each read that brings data.
type progressReader struct {
	io.Reader
	report func()
}

func (r progressReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if n > 0 {
		r.report()
	}
	return n, err
}

// A tarSection is an unverified part of a tar, from some offset on.
type tarSection struct {
	io.Reader
	from int64
	blob io.Closer
}

// openTar returns a section of c's tar that includes want.
func (s *Starter) openTar(ctx context.Context, c *pendingLayer, want blobfetch.Range) (tarSection, error) {
	if c.Packed == "" {
		blob, err := s.openRange(ctx, c, want)
		return tarSection{blob, want.From, blob}, err
	}
	points, end := c.points.Points, c.points.End(want.To, c.PackedSize)
	nearest := points.Before(want.From)
	blob, err := s.openRange(ctx, c, blobfetch.Range{From: points[nearest].In, To: end}) // it arrives with the window
	if err != nil {
		return tarSection{}, err
	}
	point, window := s.findWindow(ctx, c, nearest)
	if point != nearest {
		defer blob.Close()
		if blob, err = s.openRange(ctx, c, blobfetch.Range{From: points[point].In, To: end}); err != nil {
			return tarSection{}, err
		}
	}
	return tarSection{gzipat.Resume(points[point], window, blob), points[point].Out, blob}, nil
}

// findWindow returns the last point up to nearest whose window can be had.
func (s *Starter) findWindow(ctx context.Context, c *pendingLayer, nearest int) (point int, window []byte) {
	for point = nearest; ; point-- { // the first needs none
		if window, ok := c.points.window(point); ok {
			return point, window
		}
		if window, ok := s.windowFromPieces(c, c.points.Points[point]); ok {
			return point, window
		}
		if point == nearest && !s.isStored(c) {
			if windows, err := s.fetchWindows(ctx, c, []int{point}); err == nil {
				return point, windows[0]
			}
		}
	}
}

// windowFromPieces returns the window of p, if it lies in pieces that have arrived.
func (s *Starter) windowFromPieces(c *pendingLayer, p gzipat.Checkpoint) (window []byte, ok bool) {
	for len(window) < p.Length {
		off := p.Out - int64(p.Length-len(window))
		piece := int(off / c.layout.PieceLength)
		c.mu.Lock()
		isWritten := c.written[piece]
		c.mu.Unlock()
		if !isWritten {
			return nil, false
		}
		b, err := s.readPiece(c, piece)
		if err != nil {
			return nil, false
		}
		window = append(window, b[off%c.layout.PieceLength:]...)
	}
	return window[:p.Length], true
}

// openRange opens a range of c's blob, which the download then fetches first.
func (s *Starter) openRange(ctx context.Context, c *pendingLayer, r blobfetch.Range) (io.ReadCloser, error) {
	if f, err := s.deps.Blobs.Open(blobOf(c.Mount)); err == nil {
		return struct {
			io.Reader
			io.Closer
		}{io.NewSectionReader(f, r.From, r.Len()), f}, nil
	}
	if c.blocks != nil {
		return s.openBlocks(ctx, c, r)
	}
	want := blobfetch.Urgent{Range: r}
	for _, holder := range c.knownHolders() {
		want.Holders = append(want.Holders, string(holder))
	}
	who, _ := s.requesterOf(c)
	return s.deps.Upstream.OpenMounted(ctx, who, c.repo, blobOf(c.Mount), want)
}

// isStored reports whether the download of c's blob has ended.
func (s *Starter) isStored(c *pendingLayer) bool {
	_, err := s.deps.Blobs.Stat(blobOf(c.Mount))
	return err == nil
}
