package network

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/serve/registry"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// openRegistry builds the OCI registry.
func (n *Network) openRegistry() error {
	cfg := n.cfg.Door
	cfg.Prefix = n.PrivateName()
	cfg.Blobs = n.Blobs
	cfg.Bucket = n.Store.Registry()
	adapter := registryAdapter{n}
	cfg.Authors = adapter
	cfg.Pulls = n.Pulls
	cfg.Blocks = n.Pulls
	cfg.Lists = adapter
	cfg.Counter = adapter
	cfg.TagsWarning = n.Catalog.TagsWarning
	cfg.Requesters = requesterAdapter{n.Puller, n}
	cfg.Referrers = adapter
	cfg.AwaitPublish = n.ciKey != nil
	cfg.Gateway = n.cfg.Gateway()
	cfg.Releases = ownReleases{n.Publisher, n.Fetcher, n.Signer, n.Me.ID, n.online}
	cfg.PublishRefusal = n.refusePublishOnPush
	cfg.Audience = n.checkPushAudience
	n.warnOfRefusedPushes()
	cfg.Observer = n.Notify
	cfg.OnWrite = n.opts.Patches.Hold
	cfg.Sockets = n.cfg.Sockets
	cfg.IsOwn = n.process.IsRegistry
	cfg.Now = n.cfg.Now
	cfg.Log = n.log
	cfg.Further = n.opts.SecondaryRegistry
	if cfg.Uploads.Now == nil {
		cfg.Uploads.Now = n.SafeNow
	}
	logins, err := n.cfg.LoginPolicy()
	if err != nil {
		return err
	}
	if logins != nil {
		cfg.Guests = logins
	}
	cfg.AboutToServe = n.Waivers.IsDeciding
	if n.Registry, err = registry.New(cfg); err != nil {
		return fmt.Errorf("opening the registry: %w", err)
	}
	return n.checkGatewayNames(cfg.Gateway)
}

// requesterAdapter connects the registry to the services that must know who asks.
type requesterAdapter struct {
	*mirror.Puller
	n *Network
}

func (a requesterAdapter) RelaysLogins() bool { return a.n.cfg.RegistryCA != "" }

func (a requesterAdapter) Challenge(_ context.Context, who access.Requester, err error) string {
	return a.n.RegistryClient.Challenge(who, err)
}

// Prepare starts an image early, if this network does that.
func (a requesterAdapter) Prepare(
	ctx context.Context, who access.Requester, name string, manifest image.Descriptor,
) error {
	if !a.n.opts.StartsEarly {
		return nil
	}
	return a.n.Starter.Prepare(ctx, who, name, manifest)
}
