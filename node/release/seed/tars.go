package seed

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/inflate/gzipat"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// errNoCacheDir does not wrap [layerindex.ErrUnmountable], which would blame the layer's signer.
var errNoCacheDir = errors.New("this node has no directory for layer indexes")

// MaxTarSize returns the size to which a layer of the given size may unpack. It guards against compression bombs.
func MaxTarSize(size int64) int64 { return 50*size + 64<<20 }

// Tar describes the uncompressed content of a layer. Computing it takes a full decompression, so it is cached in a
// file that may be deleted at any time. The file has four parts: the deflate windows that package gzipat needs to seek
// in the layer, the Tar as JSON, the CRC-32 of both (4 bytes), and the JSON's offset (8 bytes). Files of earlier
// versions lack the checksum.
type Tar struct {
	Digest digest.Digest      `json:"digest"`
	Size   int64              `json:"size"`
	Index  []byte             `json:"index"`  // the file index, in the format of package layerindex
	Info   []byte             `json:"info"`   // info dictionary of the tar's layer torrent
	Places gzipat.Checkpoints `json:"places"` // in Copy if there is one, or else in the gzip layer

	Copy digest.Digest `json:"copy,omitempty"` // the blob with the seekable copy of a zstd layer

	Ends []int64 `json:"ends,omitempty"` // see gzipat.Map
	// Adopted has all resume points of a gzip layer that another node has scanned. Places then has only some of them.
	// They are unverified.
	Adopted gzipat.Checkpoints `json:"adopted,omitempty"`
}

// Map returns the map of a gzip layer.
func (t *Tar) Map() gzipat.Map {
	if len(t.Adopted) > 0 {
		return gzipat.Map{Points: t.Adopted, Ends: t.Ends}
	}
	return gzipat.Map{Points: t.Places, Ends: t.Ends}
}

// TarsDeps are the dependencies of [Tars].
type TarsDeps struct {
	Blobs  *blobs.Store
	Layers *contentstore.Overlay // Blobs, and the cached layers that only containerd stores; may be nil
}

// Tars indexes the files in layers, and caches a [Tar] for each compressed one.
type Tars struct {
	deps  TarsDeps
	dir   string
	locks transfers.KeyedMutex
}

// NewTars returns a Tars whose files in cacheDir can be recreated. Without cacheDir, compressed layers get no index.
func NewTars(cacheDir string, deps TarsDeps) *Tars {
	x := &Tars{deps: deps}
	if cacheDir != "" {
		x.dir = filepath.Join(cacheDir, "tars")
	}
	return x
}

// TarFile returns the path of the cache file that describes a layer's uncompressed content; see [Tar].
func (x *Tars) TarFile(layer digest.Digest) string {
	return filepath.Join(x.dir, layer.Encoded())
}

// OpenLayer opens a stored layer. The file may be containerd's.
func (x *Tars) OpenLayer(layer digest.Digest) (*os.File, error) {
	if x.deps.Layers != nil {
		return x.deps.Layers.Open(layer)
	}
	return x.deps.Blobs.Open(layer)
}

// CompressionOf returns the format and the size of a stored layer.
func (x *Tars) CompressionOf(layer digest.Digest) (_ layerindex.Compression, size int64, _ error) {
	f, err := x.OpenLayer(layer)
	if err != nil {
		return 0, 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return 0, 0, err
	}
	format, err := layerindex.Detect(bufio.NewReaderSize(f, 16))
	return format, info.Size(), err
}

// TarOf returns the [Tar] of a local layer, computing it if it is not cached.
func (x *Tars) TarOf(ctx context.Context, layer digest.Digest) (*Tar, error) {
	f, err := x.OpenLayer(layer)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return x.TarFrom(ctx, layer, info.Size(), f)
}

// TarFrom is like [Tars.TarOf], but reads the layer's size bytes from r, so the layer may still be downloading.
func (x *Tars) TarFrom(ctx context.Context, layer digest.Digest, size int64, r io.Reader) (*Tar, error) {
	return x.saveTar(ctx, layer, func(windows io.Writer) (*Tar, int64, error) {
		scan := &layerScan{ctx: ctx, layer: layer, size: size, source: r, out: windows}
		t, err := x.scanLayer(scan)
		if err == nil && t.Info == nil {
			t.Info, err = x.hashPieces(ctx, layer, t)
		}
		return t, scan.windowBytes, err
	})
}

// AdoptTar caches t, with the windows of its Places. The caller has verified its digest, size, index and piece hashes.
func (x *Tars) AdoptTar(ctx context.Context, layer digest.Digest, t *Tar, windows []byte) error {
	_, err := x.saveTar(ctx, layer, func(w io.Writer) (*Tar, int64, error) {
		n, err := w.Write(windows)
		return t, int64(n), err
	})
	return err
}

// ForgetAdopted deletes the cached [Tar] of a layer if it has adopted points, and reports whether it did.
func (x *Tars) ForgetAdopted(layer digest.Digest) bool {
	if t, err := readTar(x.TarFile(layer)); err != nil || len(t.Adopted) == 0 {
		return false
	}
	return os.Remove(x.TarFile(layer)) == nil
}

// saveTar returns the cached [Tar] of a layer, or else caches the one from describe.
func (x *Tars) saveTar(
	ctx context.Context, layer digest.Digest, describe func(windows io.Writer) (_ *Tar, written int64, _ error),
) (*Tar, error) {
	if x.dir == "" {
		return nil, errNoCacheDir
	}
	unlock, err := x.locks.Lock(ctx, layer.String())
	if err != nil {
		return nil, err
	}
	defer unlock()
	if t, ok := x.SavedTar(layer); ok {
		return t, nil
	}
	if err := os.MkdirAll(x.dir, 0o700); err != nil {
		return nil, err
	}
	var t *Tar
	err = durable.WriteFunc(x.TarFile(layer), 0o600, func(file io.Writer) (err error) {
		sum := crc32.NewIEEE()
		summed := io.MultiWriter(file, sum)
		var windowBytes int64
		t, windowBytes, err = describe(summed)
		if err != nil {
			return err
		}
		if _, err := summed.Write(peers.Encode(t)); err != nil {
			return err
		}
		_, err = file.Write(binary.BigEndian.AppendUint64(sum.Sum(nil), uint64(windowBytes)))
		return err
	})
	return t, api.SpaceError(err)
}

// SavedTar returns the cached [Tar] of a layer, unless its seekable copy has been evicted.
func (x *Tars) SavedTar(layer digest.Digest) (*Tar, bool) {
	t, err := readTar(x.TarFile(layer))
	return t, err == nil && x.useCopy(t.Copy)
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
	t, decoder := &Tar{}, json.NewDecoder(io.NewSectionReader(f, begin, end-begin))
	if err := decoder.Decode(t); err != nil || begin+decoder.InputOffset() == end {
		return t, err
	}
	return t, checkCRC(io.NewSectionReader(f, 0, end))
}

// checkCRC returns an error unless r ends with the CRC-32 of its other bytes. Members ban a node that signs a wrong Tar.
func checkCRC(r *io.SectionReader) error {
	var want uint32
	sum := crc32.NewIEEE()
	_, err := io.CopyN(sum, r, r.Size()-crc32.Size)
	if err = errors.Join(err, binary.Read(r, binary.BigEndian, &want)); err == nil && sum.Sum32() != want {
		return errors.New("wrong checksum")
	}
	return err
}

// hashPieces decompresses a stored layer a second time, and returns the info dictionary of its tar t.
func (x *Tars) hashPieces(ctx context.Context, layer digest.Digest, t *Tar) ([]byte, error) {
	f, err := x.OpenLayer(layer)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	z, err := layerindex.OpenTar(f, maxIndexedWindow)
	if err != nil {
		return nil, err
	}
	defer z.Close()
	info, _, err := metainfo.BuildLayer(ctx, t.Digest.Encoded(), t.Size, z, nil)
	return info, err
}

// PruneTars deletes the cached [Tar] files and the seekable copies of layers that are no longer stored.
func (x *Tars) PruneTars() {
	all, _ := os.ReadDir(x.dir) // the directory may not exist
	for _, e := range all {
		if d := digest.NewDigestFromEncoded(digest.SHA256, e.Name()); d.Validate() == nil && x.isGone(d) {
			_ = os.Remove(x.TarFile(d)) // the next call retries
		}
	}
	for layer, seekable := range x.SeekableCopies() {
		if unlock, ok := x.locks.TryLock(layer.String()); ok {
			if x.useCopy(seekable); x.isGone(layer) {
				_ = x.deps.Blobs.Delete(seekable) // on failure, garbage collection removes it
				_ = os.Remove(x.TarFile(layer) + copySuffix)
			}
			unlock()
		}
	}
}

func (x *Tars) isGone(layer digest.Digest) bool {
	_, _, err := x.CompressionOf(layer)
	return errors.Is(err, api.ErrNoBlob)
}

// IndexOf builds the file index of a local, uncompressed layer.
func (x *Tars) IndexOf(ctx context.Context, layer digest.Digest) ([]byte, error) {
	f, err := x.OpenLayer(layer)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return layerindex.Build(ctx, f, info.Size())
}
