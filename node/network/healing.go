package network

import (
	"context"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/node/upkeep/healing"
)

func (n *Network) healing() healing.Dir { return healing.In(n.cfg.Home, n.log) }

// reconcileFiles checks the small files of the data directory, alone and against the database. It returns what the
// database has lost.
func (n *Network) reconcileFiles() (lost loss.Loss, err error) {
	heads, err := n.Store.Ledgers().Heads("", 1)
	if err != nil {
		return lost, fmt.Errorf("reading the database: %w", err)
	}
	if !n.Store.IsPureCache() {
		if err := n.healing().CheckAuthorExists(); err != nil {
			return lost, err
		}
	}
	lost, err = n.healing().Loss(len(heads) == 0, n.Store.IsPureCache())
	if err == nil && len(heads) > 0 {
		err = datadir.CheckNetwork(n.cfg.Home, networkOf(heads[0]))
	}
	if err != nil {
		return lost, err
	}
	return lost, n.healing().CheckCredentials(n.Store.IsPureCache(), n.online)
}

// mendRecords deals with a loss, before the services and the network can see it.
func (n *Network) mendRecords(lost loss.Loss) error {
	deps := healing.MenderDeps{
		Store:  n.Store,
		Blobs:  n.Blobs,
		Ledger: n.Ledger,
		Index:  n.Index,
		Pushed: n.pushed,
	}
	if n.private != nil {
		deps.Founder = n.private.Founder
	}
	n.mender = healing.NewMender(n.healing(), lost, deps)
	if err := n.mender.MendRecords(context.Background()); err != nil || !n.online {
		return err
	}
	return n.healing().CheckDoubts()
}

func (n *Network) finishMending() error { return n.mender.Finish(context.Background(), n.Seeder) }

// networkOf returns the name of the network in which a log was signed.
func networkOf(head ledger.Head) string {
	network, _, _ := strings.Cut(string(head.Checkpoint), ledger.Origin("", head.Author))
	return network
}

// markIfPureCache tells the store what only the node knows: its author, and the state outside the database.
func (n *Network) markIfPureCache() error {
	others, err := datadir.SecondaryNames(n.cfg.Home)
	isMember := err != nil || len(others) > 0 || n.private != nil
	if err := n.Store.MarkIfPureCache(n.Me.ID, !isMember && !n.Me.Restored.Unsure()); err != nil {
		return err
	}
	n.recordDatabaseUse()
	return nil
}

// mustKeep returns the content that stays although no record needs it. It fails if records may have been overlooked.
func (n *Network) mustKeep() (map[digest.Digest]bool, error) {
	if err := n.Store.Verify(); err != nil {
		return nil, err
	}
	return n.healing().Unclaimed()
}
