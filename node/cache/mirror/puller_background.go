package mirror

import (
	"context"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// HasBytes reports whether the node or containerd stores blob. It does not check access.
func (p *Puller) HasBytes(blob image.Descriptor) bool {
	return p.HasLayer(blob) || p.isInContainerd(blob)
}

// Obtain makes blob a part of the cache, as a client's request would, and waits for its download if it needs one. A
// layer that containerd already has is not copied to the node's own store.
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

// ProveInBackground runs prove in the background, and does not wait for it. It starts nothing if a proof with this key
// is already running, or if maxProofs are.
func (p *Puller) ProveInBackground(key string, prove func(context.Context) error) {
	if _, leave, err := p.startProof(key, prove); err == nil {
		leave()
	}
}

// IsFinal reports whether a download that failed with err would fail again if it were repeated at once. That is so
// after a refusal, a 404, a rate limit, or a problem on this node.
func IsFinal(err error) bool { return isPermanent(err) || isLocalError(err) }
