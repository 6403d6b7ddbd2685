package node

import (
	"context"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// registryAdapter implements registry.Exchange.
type registryAdapter struct {
	*exchange.Exchange
	publisher *publish.Publisher
}

// Publish publishes a queued push. It leaves the deletion markers alone: the push has cleared the earlier ones, and a
// deletion since then must hold.
func (a registryAdapter) Publish(
	ctx context.Context, req publish.PublishRequest, report func(transfers.Progress),
) (publish.Published, error) {
	return a.publisher.Publish(ctx, req, report)
}

// keeperAnswerTimeout limits how long a registry client waits while the keeper is asked for a manifest.
const keeperAnswerTimeout = 5 * time.Second

// ownReleases implements registry.Config.Releases.
type ownReleases struct {
	*publish.Publisher
	fetcher  *fetch.Fetcher
	signer   *signing.Signer
	me       ledger.AuthorID
	isOnline bool
}

func (o ownReleases) IsPart(ctx context.Context, d digest.Digest, match func(repo string) bool) bool {
	return o.fetcher.IsPartOf(ctx, o.me, d, match)
}

func (o ownReleases) KeeperHas(ctx context.Context, d digest.Digest) bool {
	ctx, cancel := context.WithTimeout(ctx, keeperAnswerTimeout)
	defer cancel()
	keeper := o.signer.Keeper().Peer
	return o.isOnline && keeper != "" && o.fetcher.PeerHas(ctx, keeper, d)
}
