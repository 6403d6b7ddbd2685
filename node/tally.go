package node

import (
	"context"
	"path/filepath"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/tally"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/release/fetch"
)

// topImages reports statistics on the images that ran, and adds the name under which each image was released.
type topImages struct {
	*tally.Tally
	catalog *authorlog.Catalog
}

// Top implements httpapi.Top.
func (t topImages) Top(_ context.Context, req api.TopRequest) (api.TopImages, error) {
	images, total := t.Tally.Top(req)
	for i := range images {
		images[i].Release = t.catalog.ReleasedAs(images[i].Digest)
	}
	return api.TopImages{Images: images, Total: total}, nil
}

// openTally opens the per-image statistics that are computed from the node's journal of events.
func (n *Node) openTally() {
	file := filepath.Join(n.cfg.Home, "tally")
	n.tally = tally.Open(n.journal, file, n.loadedManifest, n.safeNow, n.log.With("component", "journal"))
}

// loadedManifest returns the manifest digest of the image that this node loaded into Docker with the given name and
// config digest, or "". It searches all open networks.
func (n *Node) loadedManifest(name, config string) string {
	networks := []*Node{n}
	if n.secondaries != nil { // the statistics are opened before the secondary networks
		networks = n.secondaries.opened()
	}
	for _, network := range networks {
		if root := fetch.LoadedManifest(network.store.Storage(), network.index, name, config); root != "" {
			return root
		}
	}
	return ""
}
