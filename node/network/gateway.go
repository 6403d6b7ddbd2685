package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/release/gateway"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// prepareGateway runs before the node creates anything. It makes the keeper a peer, because evicted releases come from
// there. A key for CI does that too.
func (n *Network) prepareGateway() error {
	if len(n.cfg.PublishPushes) == 0 || n.ciKey != nil || !n.online {
		return nil
	}
	address, err := keeper.NormalizeSetting(cmp.Or(n.keeperConfig().Address, keeper.NoKeeper))
	if err != nil {
		return err
	}
	if address != keeper.NoKeeper {
		n.cfg.Bootstrap = slices.Concat(n.cfg.Bootstrap, []string{address})
	}
	given := n.cfg
	given.Network = n.requestedNetwork // a private network's data directory has filled in its own
	return given.CheckGatewayAudience()
}

// missingReleases returns the author's releases that belong on this disk but are not there. Those that her keeper has
// confirmed are not missing. A node with a key for CI misses none, because it leaves all releases to the keeper. A
// gateway with the author's own keys misses one only if it does not treat the repository as cache, and the keeper has
// said that it lacks the release too.
func (n *Network) missingReleases(ctx context.Context) (*api.MissingReleases, error) {
	if n.ciKey != nil {
		return nil, nil
	}
	missing, err := n.StatusReader.MissingReleases(ctx, func(_, _ string) bool { return true })
	if missing == nil || err != nil || n.Signer.Keeper().Address == "" {
		return missing, err
	}
	tags, err := n.Pinner.OwnCopies(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing your releases: %w", err)
	}
	isAtKeeper, wasAsked := map[string]bool{}, map[string]bool{}
	for _, t := range tags {
		isAtKeeper[t.Repo+":"+t.Tag] = t.IsAtKeeper
		wasAsked[t.Repo+":"+t.Tag] = !t.KeeperAsked.IsZero()
	}
	patterns := n.cfg.Gateway()
	isGateway := len(patterns) > 0
	return n.StatusReader.MissingReleases(ctx, func(repo, tag string) bool {
		isLeftToKeeper := isGateway && (patterns.Match(repo) || !wasAsked[repo+":"+tag])
		return !isAtKeeper[repo+":"+tag] && !isLeftToKeeper
	})
}

// checkGatewayNames returns an error if patterns would change what an existing name means.
func (n *Network) checkGatewayNames(patterns gateway.Patterns) error {
	if len(patterns) == 0 {
		return nil
	}
	networks, err := datadir.SecondaryNames(n.cfg.Home)
	return errors.Join(err, n.Registry.CheckGateway(patterns, networks))
}
