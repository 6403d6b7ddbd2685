package seed

import (
	"cmp"
	"crypto/rand"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/inflate/gzipat"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// A zstd frame can be read only from its start. So the pieces of a zstd layer come from a seekable copy: the same tar
// in short gzip streams. The copy is a blob, and so counts against the quota. It has no origin, so no gate opens it. A
// random comment keeps its digest from being that of any image's layer.

const (
	// copySuffix follows the name of a layer's [Tar] file. That second file contains the digest of the copy.
	copySuffix = ".copy"
	// maxIndexedWindow limits the memory for indexing a zstd layer, in bytes. Levels up to 20 stay within it.
	maxIndexedWindow = 32 << 20
)

// scanZstd describes the tar in the zstd layer r, and stores its seekable copy.
func (x *Tars) scanZstd(c *layerScan, r io.Reader) (*Tar, error) {
	lease := x.deps.Blobs.NewLease().Add(c.layer)
	defer lease.Release()
	space := blobs.Want{Digest: digest.FromString(c.layer.String() + copySuffix), Size: c.size}
	unreserve, err := x.deps.Blobs.ReserveCached(c.ctx, space)
	if c.ioErr = err; err != nil {
		return nil, err
	}
	unreserve() // the store counts the copy as it is written
	z, err := layerindex.OpenTar(r, maxIndexedWindow)
	if err != nil {
		return nil, err
	}
	defer z.Close()
	from, to := io.Pipe()
	var seekable digest.Digest
	var storing errgroup.Group
	storing.Go(func() (err error) {
		seekable, _, err = lease.Ingest(c.ctx, digest.SHA256, from)
		from.CloseWithError(err)
		if err != nil {
			return err
		}
		return durable.Write(x.TarFile(c.layer)+copySuffix, []byte(seekable), 0o600)
	})
	c.out = to
	w := gzipat.NewWriter(c, rand.Text())
	t, err := c.scanTar(io.TeeReader(z, w), c.size*usualCompressionRatio)
	if err = cmp.Or(err, c.ioErr); err == nil {
		err = w.Close()
	}
	to.CloseWithError(err)
	storeErr := storing.Wait()
	if err != nil {
		return nil, err
	}
	t.Copy, t.Places, c.ioErr = seekable, w.Checkpoints, storeErr
	return t, storeErr
}

// useCopy keeps a seekable copy until space is short. It returns false if the copy has been evicted.
func (x *Tars) useCopy(seekable digest.Digest) bool {
	_, err := x.deps.Blobs.Use(seekable)
	return seekable == "" || err == nil
}

// SeekableCopies returns the digests of the seekable copies, by layer. Some may have been evicted.
func (x *Tars) SeekableCopies() map[digest.Digest]digest.Digest {
	copies := map[digest.Digest]digest.Digest{}
	all, _ := os.ReadDir(x.dir) // the directory may not exist
	for _, e := range all {
		if layer, ok := strings.CutSuffix(e.Name(), copySuffix); ok {
			if b, err := os.ReadFile(filepath.Join(x.dir, e.Name())); err == nil {
				copies[digest.NewDigestFromEncoded(digest.SHA256, layer)] = digest.Digest(b)
			}
		}
	}
	return copies
}
