package network

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/upkeep/backup"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Backup writes a backup to w, in the format of package backup. The node may be running.
func (n *Network) Backup(ctx context.Context, w io.Writer, images api.BackupImages) error {
	lost, err := loss.Read(n.cfg.DBDir())
	if err := cmp.Or(err, n.healing().CheckDoubts()); err != nil { // the restored node would have none
		return err
	}
	if lost.Fillable().IsEmpty() { // no restore proves that it has filled every gap
		lost.At = time.Time{}
	}
	if images != api.NoImages && lost.At.IsZero() {
		lost.At = datadir.ImagesLostAt(n.cfg.Home)
	}
	if err := n.shareLog(ctx); err != nil {
		return fmt.Errorf("sending the author's log to peers: %w", err)
	}
	if err := n.Talk.Prune(); err != nil {
		n.log.Warn("the backup may contain withdrawn posts", "err", err)
	}
	if err := n.Transfers.Origins.Sync(); err != nil {
		n.log.Warn("the newest cached layers in the backup will need a proof", "err", err)
	}
	kept := 0
	keeper, err := n.keeperStatus(ctx)
	if err != nil {
		n.log.Warn("cannot count the images that this node keeps for others", "err", err)
	} else if keeper != nil {
		kept = keeper.Images
	}
	var replaceable retention.PinSet
	if images == api.KeptImages {
		replaceable = n.replaceablePins(ctx)
	}
	layerLists, err := n.layerListCopies()
	if err != nil {
		return fmt.Errorf("copying the lists of private layers: %w", err)
	}
	_, off := os.Stat(datadir.MainlineFile(n.cfg.Home))
	return backup.Write(ctx, w, backup.Source{
		About: backup.About{
			Program:        n.cfg.Version,
			Network:        n.cfg.Network,
			Author:         string(n.Me.ID),
			Images:         images != api.NoImages,
			WithoutCache:   images == api.KeptImages,
			Mainline:       off == nil,
			Keeper:         n.keeperState().IsKeeper(),
			KeeperPresumed: n.keeperState().IsPresumed(),
			KeptImages:     kept,
			LostAt:         lost.At,
			Unclaimed:      n.healing().UnclaimedFile() != "",
		},
		Home:   n.cfg.Home,
		Config: n.cfg.File,
		Extra:  layerLists,
		Store:  n.Store,
		Blobs:  n.Blobs,
		Layers: n.Layers,
		Kept:   func(ctx context.Context) (map[digest.Digest]bool, error) { return n.onlyCopies(ctx, replaceable) },
		Losses: lossFinder{n, replaceable},
	})
}

// onlyCopies returns the blobs that may exist nowhere else, including those whose records a repair has lost.
func (n *Network) onlyCopies(ctx context.Context, replaceable retention.PinSet) (map[digest.Digest]bool, error) {
	kept, err := n.keptWithAttachments(ctx, replaceable)
	if err != nil {
		return nil, err
	}
	unclaimed, err := n.healing().Unclaimed()
	all := map[digest.Digest]bool{}
	maps.Copy(all, unclaimed)
	for d := range kept {
		all[d] = true
	}
	return all, err
}

// shareLog lets peers replicate the author's log from now on, so that they can report its size after a restore.
func (n *Network) shareLog(ctx context.Context) error {
	if err := n.cfg.AuthorDir().MarkShared(); err != nil {
		return err
	}
	return n.Witnesses.ExposeOwnLog(ctx)
}
