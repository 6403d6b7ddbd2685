package exchange

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/release/publish"
)

// Types for importing images and publishing them as signed releases.
type (
	Attached       = publish.Attached
	Importer       = publish.Importer
	PublishRequest = publish.PublishRequest
	Published      = publish.Published
	Pushed         = publish.Pushed
	Tagged         = publish.Tagged
)

// EngineTransport is the transport name of the Docker Engine.
const EngineTransport = publish.EngineTransport

// Publish imports an image, derives its torrents, releases it in this node's log
// and announces it. If its name was deleted in the node's registry, the name becomes visible again.
func (x *Exchange) Publish(ctx context.Context, req PublishRequest, report func(Progress)) (Published, error) {
	return x.services().Actions.Images.Publish(ctx, req, report)
}

// PublishReferrers publishes the referrers of subject that were pushed to name, a repository of this node's author. It
// does nothing unless subject belongs to an image released in that repository, or cosign has pushed them and the
// repository publishes on push.
func (x *Exchange) PublishReferrers(ctx context.Context, name string, subject digest.Digest) error {
	return x.services().Publisher.PublishReferrers(ctx, name, subject, Way{})
}
