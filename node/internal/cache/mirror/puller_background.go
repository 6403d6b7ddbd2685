package mirror

import (
	"context"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// HasBytes reports whether the node or containerd stores blob. It does not check access.
func (p *Puller) HasBytes(blob image.Descriptor) bool {
	return p.HasLayer(blob) || p.isInContainerd(blob)
}

// Obtain makes blob a part of the cache, as a client's request would. A layer in containerd's store stays there.
func (p *Puller) Obtain(
	ctx context.Context, who access.Requester, name string, blob image.Descriptor, onProgress func(int64),
) error {
	c, err := p.OpenUpstream(ctx, who, name, blob.Digest)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, isArriving := c.(*blobReader); !isArriving {
		return nil
	}
	return transfers.AwaitContent(c, onProgress)
}

// ProveInBackground runs prove among the proofs that outlive their requests, unless one with this key runs, or too many.
func (p *Puller) ProveInBackground(key string, prove func(context.Context) error) {
	if _, leave, err := p.startProof(key, prove); err == nil {
		leave()
	}
}

// IsFinal reports whether repeating a download would not help against err.
func IsFinal(err error) bool { return isPermanent(err) || isLocalError(err) }
