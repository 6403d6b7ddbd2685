package images

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/gzip"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/gzipat"
	"github.com/dockchains/dockchain/internal/layerindex"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// MaxTarSize returns the size to which a gzip layer of the given size may unpack. It guards against gzip bombs.
func MaxTarSize(size int64) int64 { return 50*size + 64<<20 }

// usualCompressionRatio is the ratio up to which one pass over a layer is always enough.
const usualCompressionRatio = 5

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

// OpenLayer opens a stored layer. The file may be containerd's.
func (s *Seeder) OpenLayer(layer digest.Digest) (*os.File, error) {
	if s.deps.Layers != nil {
		return s.deps.Layers.Open(layer)
	}
	return s.deps.Blobs.Open(layer)
}

// IsGzip reports whether a layer is stored locally and is gzip-compressed.
func (s *Seeder) IsGzip(layer digest.Digest) bool {
	f, err := s.OpenLayer(layer)
	if err != nil {
		return false
	}
	defer f.Close()
	return gzipat.IsGzip(f)
}

// TarOf returns the [Tar] of a local gzip layer, computing it if it is not cached.
func (s *Seeder) TarOf(ctx context.Context, layer digest.Digest) (*Tar, error) {
	f, err := s.OpenLayer(layer)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return s.TarFrom(ctx, layer, info.Size(), f)
}

// TarFrom is like [Seeder.TarOf], but reads the layer's size bytes from r, so the layer may still be downloading.
func (s *Seeder) TarFrom(ctx context.Context, layer digest.Digest, size int64, r io.Reader) (*Tar, error) {
	unlock, err := s.tars.locks.Lock(ctx, layer.String())
	if err != nil {
		return nil, err
	}
	defer unlock()
	if t, err := readTar(s.TarFile(layer)); err == nil {
		return t, nil
	}
	if err := os.MkdirAll(s.tars.dir, 0o700); err != nil {
		return nil, err
	}
	var t *Tar
	err = durable.WriteFunc(s.TarFile(layer), 0o600, func(windows io.Writer) (err error) {
		if t, err = scanTar(ctx, r, size, windows); errors.Is(err, metainfo.ErrUnexpectedSize) {
			t.Info, err = s.hashPieces(ctx, layer, t)
		}
		if err != nil {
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

// scanTar decompresses the gzip layer r, of size bytes, and describes the tar inside. It writes the deflate windows
// needed for seeking to windows. With metainfo.ErrUnexpectedSize, the result lacks only its Info.
func scanTar(ctx context.Context, r io.Reader, size int64, windows io.Writer) (*Tar, error) {
	z, err := gzipat.NewScanner(cancelableReader{ctx, r}, size, windows)
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	limit := MaxTarSize(size)
	t, hasher := &Tar{}, metainfo.NewLayerHasher(size, size*usualCompressionRatio)
	unpacked := bufio.NewReaderSize(io.TeeReader(io.LimitReader(z, limit), hasher), 64<<10)
	if t.Index, t.Size, err = layerindex.BuildFrom(ctx, unpacked); t.Size == limit {
		err = fmt.Errorf("%w: it unpacks to more than %d bytes", layerindex.ErrUnmountable, limit)
	}
	if err != nil {
		return nil, err
	}
	t.Digest, t.Places = hasher.Digest(), z.Checkpoints
	t.Info, err = hasher.Info()
	return t, err
}

// hashPieces decompresses a stored layer a second time, and returns the info dictionary of its tar t.
func (s *Seeder) hashPieces(ctx context.Context, layer digest.Digest, t *Tar) ([]byte, error) {
	f, err := s.OpenLayer(layer)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return nil, err
	}
	info, _, err := metainfo.BuildLayer(ctx, t.Digest.Encoded(), t.Size, z, nil)
	return info, err
}

type cancelableReader struct {
	ctx context.Context
	r   io.Reader
}

func (c cancelableReader) Read(b []byte) (int, error) {
	if err := context.Cause(c.ctx); err != nil {
		return 0, err
	}
	return c.r.Read(b)
}

// PruneTars deletes the cached [Tar] files of layers that are no longer stored.
func (s *Seeder) PruneTars() {
	all, _ := os.ReadDir(s.tars.dir) // the directory may not exist
	for _, e := range all {
		if d := digest.NewDigestFromEncoded(digest.SHA256, e.Name()); d.Validate() == nil {
			if f, err := s.OpenLayer(d); err == nil {
				_ = f.Close() // it was not read
			} else if errors.Is(err, blobs.ErrNotFound) {
				_ = os.Remove(s.TarFile(d)) // the next call retries
			}
		}
	}
}
