package network

import (
	"cmp"
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/registryplan"
)

// buildPlanner builds the service that compares the author's log and releases with a registry that is her keeper.
func (n *Network) buildPlanner() error {
	n.Planner = registryplan.New(registryplan.Deps{
		Me:        n.Me,
		Store:     n.Store,
		Ledger:    n.Ledger,
		State:     n.keeperState(),
		Client:    n.NameResolver.KeeperClient().ForAuthor(),
		Validator: n.Validator,
		Catalog:   n.Catalog,
		Syncer:    n.Syncer,
		Inventory: n.Inventory,
		Documents: n.Documents,
		Stages:    n.Stages,
		Gates:     n.Gates,
		Keeper:    func() string { return n.keeperInLinks(n.Me.ID) },
	}, n.log)
	return nil
}

// checkLogSize returns an error if statements would make the author's log too large for a registry that is her keeper.
func (n *Network) checkLogSize(statements []ledger.Statement) error {
	limit := registrykeeper.SizeLimit{
		Ledger: n.Ledger,
		Author: n.Me.ID,
		Keeper: n.keeperInLinks(n.Me.ID),
		Bucket: n.Store.Storage(),
	}
	return limit.Check(statements)
}

// refusePublishOnPush returns an error while the author's log or the setting names a registry as her keeper. Only
// commands have her login, so that registry would never get a release that the node signs by itself.
func (n *Network) refusePublishOnPush() error {
	namespace := n.keeperInLinks(n.Me.ID)
	if n.private == nil {
		namespace = cmp.Or(namespace, n.configuredRegistry())
	}
	if namespace == "" {
		return nil
	}
	return fmt.Errorf("your keeper %s is a registry, and only the command dockchain publish can upload to it", namespace)
}

// configuredRegistry returns the namespace that the setting keeper names, or "".
func (n *Network) configuredRegistry() string {
	address, _ := keeper.NormalizeSetting(keeper.SettingFor(n.cfg.Keeper, n.LocalName(), true)) // "" is no address
	return keeper.RegistryOf(address)
}

// stage has a command upload the content of a publish. Everybody can read a registry, so not all networks may use one.
func (n *Network) stage(ctx context.Context, name string, maps []image.TorrentMap, documents [][]byte) error {
	if err := n.Planner.CheckNetwork(); err != nil {
		return err
	}
	return n.Stages.Await(ctx, name, maps, documents)
}

// keeperInLinks returns the registry that the links to author's releases name, or "".
func (n *Network) keeperInLinks(author ledger.AuthorID) string {
	if namespace, isVerified := n.NameResolver.KeeperOf(author); isVerified || author == n.Me.ID {
		return namespace
	}
	return ""
}

// inRegistry returns a function that reports whether the registry that the author's log names had one of her releases at
// the last comparison.
func (n *Network) inRegistry() func(entry uint64, image digest.Digest) bool {
	return n.Planner.Last(n.keeperInLinks(n.Me.ID)).Has
}

// registryProblem returns nil unless the author's log names a registry that lacks a part of it, or a release.
func (n *Network) registryProblem() *health.Problem {
	namespace := n.keeperInLinks(n.Me.ID)
	if namespace == "" || n.Validator.IsFrozen(n.Me.ID) {
		return nil
	}
	last := n.Planner.Last(namespace)
	if head, err := n.Ledger.Head(n.Me.ID); err == nil && last.Size < head.Size {
		return health.RegistryBehind(namespace)
	}
	return health.RegistryLacks(namespace, last.Lacking)
}
