package lazypull

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/klauspost/compress/gzip"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/gzipat"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A gzip layer is mounted as its uncompressed tar, and peers serve pieces of that tar. The background fetch still
// downloads the gzip file, so that the node can seed the image normally. That file is then unpacked into a blob that
// only the mount uses.

// maxSyncUnpackBytes bounds the gzip files that are unpacked while podman waits for a manifest, in bytes.
const maxSyncUnpackBytes = 1 << 30

var errTarMismatch = fmt.Errorf("%w: it unpacks to other bytes", errMismatch)

// unpack decompresses the gzip layer of m into the blob store, unless the tar is already stored. It checks that the
// gzip file's content matches m.Digest.
func (s *Starter) unpack(ctx context.Context, m Mount) error {
	tar := digest.Digest(m.Digest)
	unlock, err := s.prepareLocks.Lock(ctx, "tar "+m.Digest)
	if err != nil {
		return err
	}
	defer unlock()
	if _, err := s.deps.Blobs.Use(tar); err == nil { // another image may have provided the tar
		made, err := s.server.metadataOf(ctx, m.blob())
		if err == nil && made.tar != tar {
			err = errTarMismatch
		}
		return err
	}
	release, err := s.deps.Blobs.Reserve(ctx, m.requiredBlobs())
	if err != nil {
		return errdefs.SpaceError(err)
	}
	defer release()
	if err = s.inflate(ctx, m); err == nil {
		s.writeMu.Lock()
		err = s.deps.Blobs.Adopt(ctx, tar, m.Size)
		s.writeMu.Unlock()
	}
	_, isDisk := errors.AsType[*os.PathError](err)
	if err != nil && !isDisk && ctx.Err() == nil && !errors.Is(err, blobs.ErrNoSpace) && !errors.Is(err, blobs.ErrNotFound) {
		return fmt.Errorf("%w: %w", errTarMismatch, err)
	}
	return errdefs.SpaceError(err)
}

// inflate decompresses m's gzip blob into the tar's partial file, which containers may be reading.
func (s *Starter) inflate(ctx context.Context, m Mount) error {
	f, err := s.deps.Blobs.Open(m.blob())
	if err != nil {
		return err
	}
	defer f.Close()
	defer context.AfterFunc(ctx, func() { _ = f.Close() })()
	z, err := gzip.NewReader(bufio.NewReaderSize(f, 256<<10))
	if err != nil {
		return err
	}
	if err := s.deps.Upstream.BeforePieces(digest.Digest(m.Digest), false); err != nil {
		return &os.PathError{Op: "claim", Path: m.Digest, Err: err} // not the layer's fault
	}
	out, err := os.OpenFile(s.deps.Blobs.Partial(digest.Digest(m.Digest)), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	n, err := io.Copy(out, io.LimitReader(z, m.Size+1))
	if err == nil && n != m.Size {
		err = blobs.ErrSizeMismatch
	}
	return errors.Join(err, out.Truncate(m.Size), out.Close()) // a download of the same digest leaves a longer file
}

// A tarPieceReader reads pieces of the tar in a gzip file.
type tarPieceReader struct {
	layer         digest.Digest
	file, windows *os.File
	reader        gzipat.Reader
	layout        *metainfo.Layout
}

func (r *tarPieceReader) close() {
	_, _ = r.file.Close(), r.windows.Close() // they were only read
	*r = tarPieceReader{}
}

func (r *tarPieceReader) open(ss *serverStream, layer digest.Digest) error {
	s := ss.starter
	r.close()
	made, err := s.server.metadataOf(s.ctx, layer)
	if err != nil {
		return err
	}
	if r.windows, err = os.Open(s.deps.Indexer.TarFile(layer)); err != nil {
		s.server.dropMetadata(layer) // the cache file was deleted
		return err
	}
	if r.file, err = ss.open(layer); err != nil {
		return err
	}
	if r.layout, err = metainfo.Parse(made.info); err == nil {
		r.layer, r.reader = layer, gzipat.Reader{File: r.file, Windows: r.windows, Checkpoints: made.seekPoints}
	}
	return err
}

func (r *tarPieceReader) piece(ss *serverStream, layer digest.Digest, piece int) ([]byte, error) {
	if r.layer != layer {
		if err := r.open(ss, layer); err != nil {
			return nil, err
		}
	}
	if piece < 0 || piece >= r.layout.NumPieces() {
		return nil, errdefs.ErrNotFound
	}
	off, n := r.layout.Extent(piece)
	b := make([]byte, n)
	_, err := r.reader.ReadAt(b, off)
	if err == nil {
		_, err = r.layout.Verify(piece, bytes.NewReader(b))
	}
	return b, err
}
