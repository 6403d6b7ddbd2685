package seed

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/inflate/gzipat"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// usualCompressionRatio is the ratio up to which one pass over a layer is always enough.
const usualCompressionRatio = 5

// A layerScan is one pass over a layer. Its input and output go through it, so that it can tell their errors from
// faults of the layer. Decoders do not keep them apart.
type layerScan struct {
	ctx    context.Context
	layer  digest.Digest
	size   int64
	source io.Reader
	out    io.Writer // for deflate windows, or a seekable copy

	read, windowBytes int64
	ioErr             error
}

func (c *layerScan) Read(b []byte) (int, error) {
	n, err := transfers.ContextReader(c.ctx, c.source).Read(b)
	if c.read += int64(n); err == io.EOF && c.read != c.size {
		err = io.ErrUnexpectedEOF
	}
	if err != io.EOF {
		c.ioErr = cmp.Or(c.ioErr, err)
	}
	return n, err
}

func (c *layerScan) Write(b []byte) (int, error) {
	n, err := c.out.Write(b)
	c.ioErr = cmp.Or(c.ioErr, err)
	return n, err
}

// scanLayer describes the tar in a layer of any format. The result lacks its Info if that takes a second pass.
func (x *Tars) scanLayer(c *layerScan) (t *Tar, err error) {
	r := bufio.NewReader(c)
	switch format, _ := layerindex.Detect(r); format { // c keeps the error
	case layerindex.Gzip:
		t, err = c.scanGzip(r)
	case layerindex.Zstd:
		t, err = x.scanZstd(c, r)
	default:
		if t, err = c.scanTar(r, c.size); err == nil && t.Digest != c.layer {
			err = blobs.ErrDigestMismatch
		}
	}
	if err != nil && !errors.Is(err, layerindex.ErrUnmountable) {
		err = fmt.Errorf("%w: %w", layerindex.ErrUnmountable, err)
	}
	return t, cmp.Or(context.Cause(c.ctx), c.ioErr, err)
}

func (c *layerScan) scanGzip(r io.Reader) (*Tar, error) {
	z, err := gzipat.NewScanner(r, c)
	if err != nil {
		return nil, err
	}
	t, err := c.scanTar(z, c.size*usualCompressionRatio)
	if err == nil {
		t.Places, c.windowBytes = z.Checkpoints, z.WindowBytes
		t.Ends = z.Ends
	}
	return t, err
}

// scanTar indexes and hashes a tar, which is expected to have at most maxSize bytes.
func (c *layerScan) scanTar(r io.Reader, maxSize int64) (*Tar, error) {
	limit := MaxTarSize(c.size)
	t, hasher := &Tar{}, metainfo.NewLayerHasher(c.size, maxSize)
	tar := bufio.NewReaderSize(io.TeeReader(io.LimitReader(r, limit), hasher), 64<<10)
	format, err := layerindex.Detect(tar)
	if err != nil || format != layerindex.Uncompressed { // a receiver would take its index for a false one
		return nil, cmp.Or(err, errors.New("its tar starts like a compressed file"))
	}
	if t.Index, t.Size, err = layerindex.BuildFrom(c.ctx, tar); t.Size == limit {
		err = fmt.Errorf("it unpacks to more than %d bytes", limit)
	}
	if err != nil {
		return nil, err
	}
	t.Digest = hasher.Digest()
	if t.Info, err = hasher.Info(); errors.Is(err, metainfo.ErrUnexpectedSize) {
		return t, nil
	}
	return t, err
}
