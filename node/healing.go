package node

import (
	"errors"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/storage/datadir"
	"github.com/dockchains/dockchain/node/internal/storage/healing"
)

// ErrRestart means that [Node.Run] has ended because the node must be closed and opened again. It has found damage in
// its database, or has given up a peer ID that it shared with a clone.
var ErrRestart = errors.New("the node must restart")

func (n *Node) healing() healing.Dir { return healing.In(n.cfg.Home, n.log) }

// reconcileFiles checks the small files of the data directory, alone and against the database. It reports whether the
// database is empty.
func (n *Node) reconcileFiles() (isEmpty bool, err error) {
	heads, err := n.store.Ledgers().Heads("", 1)
	if err != nil {
		return false, fmt.Errorf("reading the database: %w", err)
	}
	if !n.store.IsPureCache() {
		if err := n.healing().CheckAuthorExists(); err != nil {
			return false, err
		}
	}
	if len(heads) == 0 {
		err = n.healing().OnEmptyDatabase(n.store.IsPureCache(), n.blobs)
	} else {
		err = datadir.CheckNetwork(n.cfg.Home, networkOf(heads[0]))
	}
	if err != nil {
		return false, err
	}
	return len(heads) == 0, n.healing().CheckCredentials(n.store.IsPureCache(), n.online)
}

// networkOf returns the name of the network in which a log was signed.
func networkOf(head ledger.Head) string {
	network, _, _ := strings.Cut(string(head.Checkpoint), ledger.Origin("", head.Author))
	return network
}

// markIfPureCache tells the store what only the node knows: its author, and the state outside the database.
func (n *Node) markIfPureCache() error {
	others, err := secondaryNames(n.cfg.Home)
	isMember := err != nil || len(others) > 0 || n.private != nil
	isRecovering := n.me.Restored.Unsure() || n.healing().UnclaimedFile() != ""
	return n.store.MarkIfPureCache(n.me.ID, !isMember && !isRecovering)
}

// mustKeep returns the content that stays although no record needs it. It fails if records may have been overlooked.
func (n *Node) mustKeep() (map[digest.Digest]bool, error) {
	if err := n.store.Verify(); err != nil {
		return nil, err
	}
	return n.healing().Unclaimed()
}
