package network

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/serve/imageio"
)

// actionsAdapter implements actions.Node.
type actionsAdapter struct{ *Network }

func (n actionsAdapter) Undelete(name string, d digest.Digest) error {
	return n.Registry.Released(name, d)
}

func (n actionsAdapter) CheckAlias(ctx context.Context, a api.Alias) error {
	if name := typed.Word(a.Name); slices.Contains(n.secondaryNames(), name) || (name != "" && name == n.PrivateName()) {
		return fmt.Errorf("%w: %s is one of this node's networks; choose another name", api.ErrBadRequest, name)
	}
	if n.Names.HasNoRegistry(a.Name) {
		return nil
	}
	return n.Registry.MayName(ctx, a)
}

func (n actionsAdapter) SharesPeerID() bool { return len(n.remote.Copies.Copies()) > 0 }

func (n actionsAdapter) ResetPeerID() error {
	if err := os.Remove(n.cfg.PeerKeyFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the keys were changed, but copies of this node keep its peer id: %w", err)
	}
	return nil
}

func (actionsAdapter) ExportLog(
	ctx context.Context, logs *authorlog.Reader, name, dir string,
) (api.ExportedLog, error) {
	return imageio.ExportLog(ctx, logs, name, dir)
}
