package network

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// A folder whose disk is not mounted looks empty. A node that started with it would take pushes that vanish once the
// disk is mounted. So files outside db/, blobs/ and networks/ say whether these may be empty. A missing folder is no
// mount point: the user has deleted it.

// checkNetworks returns an error if a secondary network of this data directory is missing.
func (n *Network) checkNetworks() error {
	if n.opts.Recovering {
		return nil
	}
	return datadir.CheckNetworks(n.cfg.Home)
}

// recordDatabaseUse keeps the marker for [healing.Dir.CheckMounted] current. Failures only warn, because a node must
// work on a full disk.
func (n *Network) recordDatabaseUse() {
	record := func(isRequired bool) {
		if err := n.healing().RequireDatabase(isRequired); err != nil {
			n.log.Warn("cannot record whether the database may be empty; the next start tries again", "err", err)
		}
	}
	record(!n.Store.IsPureCache())
	n.Store.OnPureCacheEnd(func() { record(true) })
}

// openBlobs opens the blob store, and leaves it to checkEmptyBlobs to judge an empty one.
func (n *Network) openBlobs() (err error) {
	home := n.cfg.Home
	_, missing := os.Stat(filepath.Join(home, "blobs"))
	switch {
	case datadir.HasBlobs(home):
		n.expectBlobs(true)
	case n.Store.IsPureCache(), !datadir.ExpectsBlobs(home):
	case missing != nil:
		n.expectBlobs(false)
	default:
		n.mayLackBlobs = true
	}
	if n.Blobs, err = blobs.OpenBeside(home, n.opts.Patches.Scratch()); err != nil {
		return fmt.Errorf("opening the blob store: %w", err)
	}
	var first sync.Once
	n.Blobs.OnAdded(func(digest.Digest, int64) { first.Do(func() { n.expectBlobs(true) }) })
	return nil
}

func (n *Network) expectBlobs(expects bool) {
	if err := datadir.SetExpectsBlobs(n.cfg.Home, expects); err != nil {
		n.log.Warn("cannot record whether blobs/ may be empty; the next start tries again", "err", err)
	}
}

// checkEmptyBlobs returns an error if blobs/ is empty, although the records name images that may exist nowhere else.
// It must run before the services act on the missing files.
func (n *Network) checkEmptyBlobs() error {
	if !n.mayLackBlobs {
		return nil
	}
	ctx := context.Background()
	kept, err := n.keptBlobs(ctx, func(digest.Digest) bool { return true }, n.replaceablePins(ctx))
	if err != nil {
		return fmt.Errorf("listing the images that the empty blob store should have: %w", err)
	}
	n.mayLackBlobs = len(kept) > 0
	if n.mayLackBlobs && !n.opts.Recovering {
		return n.healing().EmptyBlobsError()
	}
	return nil
}

// AcceptEmptyBlobs records that blobs/ may be empty, if it lacked all kept images at the start. It reports whether it did.
func (n *Network) AcceptEmptyBlobs() (bool, error) {
	if !n.mayLackBlobs {
		return false, nil
	}
	return true, datadir.SetExpectsBlobs(n.cfg.Home, false)
}
