package contentstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
)

const maxDamaged = 1024

// A DamagedError reports that containerd's file of a linked blob is damaged. It matches [blobs.ErrDigestMismatch].
type DamagedError struct{ Path string }

func (e *DamagedError) Error() string { return fmt.Sprintf("%s: %v", e.Path, e.Unwrap()) }
func (e *DamagedError) Unwrap() error { return blobs.ErrDigestMismatch }

// CheckPaced verifies the node's own copy of d, as [blobs.Store.CheckPaced] does, or else containerd's. A damaged file
// of containerd cannot be set aside, so it is ignored until containerd replaces it or the node restarts.
func (o *Overlay) CheckPaced(ctx context.Context, d digest.Digest, pace func(n int)) error {
	err := o.own.CheckPaced(ctx, d, pace)
	if !errors.Is(err, api.ErrNoBlob) {
		return err
	}
	err = o.verify(ctx, d, pace)
	if _, ok := o.linkedSize(d); ok && errors.Is(err, blobs.ErrDigestMismatch) {
		return &DamagedError{Path: o.path(d)}
	}
	return err
}

// verify hashes containerd's file of d. A read error counts as a mismatch. pace may be nil.
func (o *Overlay) verify(ctx context.Context, d digest.Digest, pace func(n int)) error {
	f, info, err := o.open(d)
	if err != nil {
		return err
	}
	defer f.Close()
	got, err := d.Algorithm().FromReader(pacedReader{ctx, f, pace})
	if ctx.Err() != nil || got == d {
		return context.Cause(ctx)
	}
	err = errors.Join(blobs.ErrDigestMismatch, err)
	o.markDamaged(d, info, err)
	return err
}

func (o *Overlay) markDamaged(d digest.Digest, info fs.FileInfo, cause error) {
	o.damaged.Set(d, info.ModTime())
	o.damages.Add()
	o.log.Warn("ignoring a damaged file in containerd's store", "digest", d, "err", cause)
}

func (o *Overlay) isDamaged(d digest.Digest, info fs.FileInfo) bool {
	modified, ok := o.damaged.Peek(d)
	return ok && modified.Equal(info.ModTime())
}

type pacedReader struct {
	ctx  context.Context
	r    io.Reader
	pace func(n int)
}

func (p pacedReader) Read(b []byte) (int, error) {
	if err := p.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := p.r.Read(b)
	if p.pace != nil {
		p.pace(n)
	}
	return n, err
}
