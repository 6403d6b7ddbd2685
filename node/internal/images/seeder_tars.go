package images

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/gzipat"
	"github.com/dockchains/dockchain/internal/layerindex"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxCompressionRatio guards against gzip bombs: a layer may unpack to this multiple of its size, plus 64 MiB.
const maxCompressionRatio = 50

// Tar describes the uncompressed content of a gzip layer. Computing it takes a full decompression, so it is cached in
// a file that may be deleted at any time. The file has three parts: the deflate windows that package gzipat needs to
// seek in the layer, the Tar as JSON, and the JSON's offset (8 bytes).
type Tar struct {
	Digest digest.Digest       `json:"digest"`
	Size   int64               `json:"size"`
	Index  []byte              `json:"index"` // the file index, in the format of package layerindex
	Info   []byte              `json:"info"`  // info dictionary of the tar's layer torrent
	Places []gzipat.Checkpoint `json:"places"`
}

// tarCache is the directory of cached [Tar] descriptions, with one lock per layer.
type tarCache struct {
	dir   string
	locks transfers.KeyedMutex
}

// TarFile returns the path of the cache file that describes a gzip layer's uncompressed content; see [Tar].
func (s *Seeder) TarFile(layer digest.Digest) string {
	return filepath.Join(s.tars.dir, layer.Encoded())
}

// IsGzip reports whether a layer is stored locally and is gzip-compressed.
func (s *Seeder) IsGzip(layer digest.Digest) bool {
	f, err := s.deps.Blobs.Open(layer)
	if err != nil {
		return false
	}
	defer f.Close()
	return gzipat.IsGzip(f)
}

// TarOf returns the [Tar] of a local gzip layer, computing it if it is not cached.
func (s *Seeder) TarOf(ctx context.Context, layer digest.Digest) (*Tar, error) {
	unlock, err := s.tars.locks.Lock(ctx, layer.String())
	if err != nil {
		return nil, err
	}
	defer unlock()
	if t, err := readTar(s.TarFile(layer)); err == nil {
		return t, nil
	}
	f, err := s.deps.Blobs.Open(layer)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err := errors.Join(err, os.MkdirAll(s.tars.dir, 0o700)); err != nil {
		return nil, err
	}
	var t *Tar
	err = durable.WriteFunc(s.TarFile(layer), 0o600, func(windows io.Writer) (err error) {
		if t, err = scanTar(ctx, f, info.Size(), layer.Encoded(), windows); err != nil {
			return err
		}
		last := t.Places[len(t.Places)-1]
		_, err = windows.Write(binary.BigEndian.AppendUint64(peers.Encode(t), uint64(last.Window)+uint64(last.Length)))
		return err
	})
	if errors.Is(err, gzipat.ErrUnsupported) {
		err = fmt.Errorf("%w: %w", layerindex.ErrUnmountable, err)
	}
	return t, errdefs.SpaceError(err)
}

func readTar(path string) (*Tar, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var begin int64
	end, err := f.Seek(-8, io.SeekEnd)
	if err := errors.Join(err, binary.Read(f, binary.BigEndian, &begin)); err != nil {
		return nil, err
	}
	t := &Tar{}
	return t, json.NewDecoder(io.NewSectionReader(f, begin, end-begin)).Decode(t)
}

// scanTar decompresses the gzip layer f, of size bytes, and describes the tar inside. It writes the deflate windows
// needed for seeking to windows. To hash torrent pieces in the same pass, it takes the tar's size from the gzip
// trailer. That size is modulo 4 GiB, so larger tars need a second pass. name stands in for the tar's digest in the
// torrent's info dictionary until the digest is known.
func scanTar(ctx context.Context, f io.ReaderAt, size int64, name string, windows io.Writer) (*Tar, error) {
	var trailer [4]byte
	if _, err := f.ReadAt(trailer[:], size-4); err != nil {
		return nil, gzipat.ErrUnsupported
	}
	t, sum, guess := &Tar{}, digest.SHA256.Digester(), int64(binary.LittleEndian.Uint32(trailer[:]))
	err := tee(size*maxCompressionRatio+64<<20, func(w io.Writer) (err error) {
		t.Places, err = gzipat.Scan(f, size, w, windows)
		return err
	}, func(r io.Reader) (err error) {
		t.Index, t.Size, err = layerindex.BuildFrom(ctx, io.TeeReader(r, sum.Hash()))
		return err
	}, func(r io.Reader) error {
		t.Info, _, _ = metainfo.BuildLayer(ctx, name, guess, r, nil) // a wrong guess is noticed below
		return nil
	})
	if err != nil {
		return nil, err
	}
	if t.Digest = sum.Digest(); t.Size == guess && t.Info != nil {
		t.Info = bytes.Replace(t.Info, []byte(name), []byte(t.Digest.Encoded()), 1)
		return t, nil
	}
	again := io.NewSectionReader(&gzipat.Reader{File: f, Checkpoints: t.Places[:1], Windows: bytes.NewReader(nil)}, 0, t.Size)
	t.Info, _, err = metainfo.BuildLayer(ctx, t.Digest.Encoded(), t.Size, again, nil)
	return t, err
}

// tee streams the output of source to concurrent readers, which may stop early. It fails if the output reaches limit
// bytes.
func tee(limit int64, source func(io.Writer) error, readers ...func(io.Reader) error) error {
	var g errgroup.Group
	var pipes []*io.PipeWriter
	var all []io.Writer
	for _, read := range readers {
		r, w := io.Pipe()
		pipes, all = append(pipes, w), append(all, w)
		g.Go(func() error {
			bounded := &io.LimitedReader{R: r, N: limit}
			err := read(bufio.NewReaderSize(bounded, 1<<20))
			if err == nil {
				_, err = io.Copy(io.Discard, bounded)
			}
			if bounded.N == 0 {
				err = fmt.Errorf("%w: it unpacks to more than %d bytes", layerindex.ErrUnmountable, limit)
			}
			_ = r.CloseWithError(err) // it never fails
			return err
		})
	}
	to := bufio.NewWriterSize(io.MultiWriter(all...), 1<<20)
	err := source(to)
	if err == nil {
		err = to.Flush()
	}
	for _, w := range pipes {
		_ = w.CloseWithError(err)
	}
	return cmp.Or(g.Wait(), err)
}

// PruneTars deletes the cached [Tar] files of layers that are no longer stored.
func (s *Seeder) PruneTars() {
	all, _ := os.ReadDir(s.tars.dir) // the directory may not exist
	for _, e := range all {
		if d := digest.NewDigestFromEncoded(digest.SHA256, e.Name()); d.Validate() == nil {
			if _, err := s.deps.Blobs.Stat(d); errors.Is(err, blobs.ErrNotFound) {
				_ = os.Remove(s.TarFile(d)) // the next call retries
			}
		}
	}
}
