package network

import (
	"context"
	"maps"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// This file selects the images that may exist nowhere else. Backups include them, and the node looks for their loss.

// keptBlobs maps the matching blobs of the images that the node must keep to the name of an image. These are the own,
// pushed, imported, pinned, followed and shared images, without a gateway's confirmed releases and the pins in except.
func (n *Network) keptBlobs(
	ctx context.Context, match func(digest.Digest) bool, except retention.PinSet,
) (map[digest.Digest]string, error) {
	isConfirmed, err := n.Collector.ConfirmedPushes()
	if err != nil {
		return nil, err
	}
	all, err := n.pushed.PushedBlobs(match, isConfirmed)
	if err != nil {
		return nil, err
	}
	kept, err := n.Collector.KeptBlobs(ctx, match, except)
	maps.Copy(all, kept)
	return all, err
}

// keptWithAttachments returns all of keptBlobs, and the signatures and documents that go with them.
func (n *Network) keptWithAttachments(ctx context.Context, except retention.PinSet) (map[digest.Digest]string, error) {
	kept, err := n.keptBlobs(ctx, func(digest.Digest) bool { return true }, except)
	if err != nil {
		return nil, err
	}
	return kept, n.Collector.AddAttachments(kept, except)
}

// replaceablePins asks the registries of the pins which of them they still have. It also works on an offline node.
func (n *Network) replaceablePins(ctx context.Context) retention.PinSet {
	return n.Collector.ReplaceablePins(ctx, n.Upstream.As(access.As(access.Local).Identity(), nil))
}
