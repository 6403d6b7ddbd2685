package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/release/gateway"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// gateway returns the patterns of PublishPushes.
func (c Config) gateway() gateway.Patterns {
	patterns, _ := gateway.Parse(c.PublishPushes) // Validate has checked them
	return patterns
}

// checkGatewayAudience returns an error unless the user has chosen who gets a gateway's releases. A service that has
// lost its key for CI would otherwise create an author in the public network, and publish a private pipeline there.
func (c Config) checkGatewayAudience() error {
	if len(c.PublishPushes) == 0 || c.CIKey != "" {
		return nil
	}
	if c.authorDir().LacksSigningKey() {
		return fmt.Errorf("%w: this data directory has no signing key; give the node its key for CI in DOCKCHAIN_CI_KEY", sentinel.ErrGateway)
	}
	if c.Network != "" {
		return nil
	}
	return fmt.Errorf("%w: nothing says who gets the images; give the node its key for CI in DOCKCHAIN_CI_KEY, or, "+
		"to sign as the node's own author, name its network with the setting network", sentinel.ErrGateway)
}

// prepareGateway runs before the node creates anything. It makes the keeper a peer, because evicted releases come from
// there. A key for CI does that too.
func (n *Node) prepareGateway() error {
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
	return given.checkGatewayAudience()
}

// missingReleases returns the author's releases that belong on this disk but are not there. Those that her keeper has
// confirmed are not missing. A gateway leaves all releases to its keeper. It misses one only if it has the author's own
// keys, does not treat the repository as cache, and the keeper has said that it lacks the release too.
func (n *Node) missingReleases(ctx context.Context, r *views.StatusReader) (*api.MissingReleases, error) {
	patterns := n.cfg.gateway()
	isGateway := len(patterns) > 0
	if isGateway && n.ciKey != nil {
		return nil, nil
	}
	missing, err := r.MissingReleases(ctx, func(_, _ string) bool { return true })
	if missing == nil || err != nil || n.services.Signer.Keeper().Address == "" {
		return missing, err
	}
	tags, err := n.services.Pinner.OwnCopies(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing your releases: %w", err)
	}
	isAtKeeper, wasAsked := map[string]bool{}, map[string]bool{}
	for _, t := range tags {
		isAtKeeper[t.Repo+":"+t.Tag] = t.IsAtKeeper
		wasAsked[t.Repo+":"+t.Tag] = !t.KeeperAsked.IsZero()
	}
	return r.MissingReleases(ctx, func(repo, tag string) bool {
		isLeftToKeeper := isGateway && (patterns.Match(repo) || !wasAsked[repo+":"+tag])
		return !isAtKeeper[repo+":"+tag] && !isLeftToKeeper
	})
}

// checkGatewayNames returns an error if patterns would change what an existing name means.
func (n *Node) checkGatewayNames(patterns gateway.Patterns) error {
	if len(patterns) == 0 {
		return nil
	}
	networks, err := datadir.SecondaryNames(n.cfg.Home)
	return errors.Join(err, n.registry.CheckGateway(patterns, networks))
}

// confineLogins gives the clients that log in to a gateway the registry's confined handler in place of h. Docker is
// exempt when it loads a followed image for the node.
func (n *Node) confineLogins(h http.Handler) http.Handler {
	if len(n.cfg.PublishPushes) == 0 || (n.cfg.RegistryHtpasswd == "" && n.cfg.RegistryReaders == "") {
		return h
	}
	confined := n.registry.Confined()
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if httpapi.IsLoader(req.Context()) {
			h.ServeHTTP(w, req)
			return
		}
		confined.ServeHTTP(w, req)
	})
}
