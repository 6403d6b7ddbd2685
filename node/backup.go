package node

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/dockchains/dockchain/node/backup"
)

// Backup writes what a backup has, and what package backup reads, while the node runs.
func (n *Node) Backup(ctx context.Context, w io.Writer, images bool) error {
	files := authorFiles{n.cfg.authorDir()}
	author, err := files.id()
	if err != nil {
		return err
	}
	if err := n.shareLog(ctx, files); err != nil {
		return fmt.Errorf("giving others the author's log: %w", err)
	}
	_, off := os.Stat(mainlineFile(n.cfg.Home))
	return backup.Write(ctx, w, backup.Source{
		About: backup.About{Program: n.cfg.Version, Network: n.cfg.Network, Author: string(author), Images: images, Mainline: off == nil},
		Home:  n.cfg.Home, Config: n.cfg.File, Store: n.store, Blobs: n.blobs,
	})
}

// shareLog has others keep the log of this node's author from now on: after a restore they are asked
// how long it is.
func (n *Node) shareLog(ctx context.Context, files authorFiles) error {
	if _, err := os.Stat(files.path(sharedFile)); err != nil {
		if err := writeFileSynced(files.path(sharedFile), nil); err != nil {
			return err
		}
	}
	return n.services.Signer.ExposeLog(ctx)
}
