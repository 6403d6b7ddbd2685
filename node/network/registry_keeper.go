package network

import (
	"cmp"
	"fmt"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/release/registryplan"
)

// buildPlanner builds the service that compares the author's log and releases with a registry that is her keeper.
func (n *Network) buildPlanner() error {
	n.Planner = registryplan.New(registryplan.Deps{
		Me:        n.Me,
		Store:     n.Store,
		Ledger:    n.Ledger,
		State:     n.keeperState(),
		Client:    n.NameResolver.KeeperClient(),
		Validator: n.Validator,
		Catalog:   n.Catalog,
		Syncer:    n.Syncer,
		Inventory: n.Inventory,
		Documents: n.Documents,
		Keeper:    func() string { return n.keeperInLinks(n.Me.ID) },
	}, n.log)
	return nil
}

// checkLogRoom returns an error if statements would make the author's log too large for a registry that is her keeper.
func (n *Network) checkLogRoom(statements []ledger.Statement) error {
	room := registrykeeper.Room{
		Ledger: n.Ledger,
		Author: n.Me.ID,
		Keeper: n.keeperInLinks(n.Me.ID),
		Bucket: n.Store.Storage(),
	}
	return room.Check(statements)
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

// openKeptBlob opens a blob of a valid release for an upload. Without a keeper, the API gives out none this way.
func (n *Network) openKeptBlob(d digest.Digest) (*os.File, error) {
	if n.keeperInLinks(n.Me.ID) == "" || n.Catalog.IsPrivate() {
		return nil, fmt.Errorf("%w: %s", api.ErrNotFound, d)
	}
	return n.Gates.OpenBlob(d)
}

// keeperInLinks returns the registry that the links to author's releases name, or "".
func (n *Network) keeperInLinks(author ledger.AuthorID) string {
	if namespace, isVerified := n.NameResolver.KeeperOf(author); isVerified || author == n.Me.ID {
		return namespace
	}
	return ""
}

// uploadedEntries returns how many of the author's entries the registry that her log names has, with their content.
func (n *Network) uploadedEntries() uint64 {
	if namespace := n.keeperInLinks(n.Me.ID); namespace != "" {
		return n.Planner.Uploaded(namespace)
	}
	return 0
}

// registryProblem returns nil unless the author's log names a registry that lacks a part of it.
func (n *Network) registryProblem() *health.Problem {
	namespace := n.keeperInLinks(n.Me.ID)
	if namespace == "" || n.Validator.IsFrozen(n.Me.ID) {
		return nil
	}
	head, err := n.Ledger.Head(n.Me.ID)
	if err != nil || n.uploadedEntries() >= head.Size {
		return nil
	}
	return health.RegistryBehind(namespace)
}
