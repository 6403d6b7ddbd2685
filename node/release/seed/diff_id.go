package seed

import (
	"context"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// HasDiffID reports whether the stored layer unpacks to a tar with the digest diffID. A config may claim any.
func (x *Tars) HasDiffID(ctx context.Context, layer, diffID digest.Digest) bool {
	if layer == diffID {
		return true
	}
	f, err := x.OpenLayer(layer)
	if err != nil {
		return false
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || diffID.Validate() != nil {
		return false
	}
	tar, err := layerindex.OpenTar(f, layerindex.MaxZstdWindow)
	if err != nil {
		return false
	}
	defer tar.Close()
	got, err := diffID.Algorithm().FromReader(io.LimitReader(transfers.ContextReader(ctx, tar), MaxTarSize(info.Size())))
	return err == nil && got == diffID
}
