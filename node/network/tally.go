package network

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
func (n *Network) openTally() {
	file := filepath.Join(n.cfg.Home, "tally")
	n.tally = tally.Open(n.Journal, file, n.loadedManifest, n.SafeNow, n.log.With("component", "journal"))
}

// loadedManifest returns the manifest digest of the image that this node loaded into Docker with the given name and
// config digest, or "". It also searches the open secondary networks.
func (n *Network) loadedManifest(name, config string) string {
	for _, network := range n.withSecondaries() {
		if root := fetch.LoadedManifest(network.Store.Storage(), network.Index, name, config); root != "" {
			return root
		}
	}
	return ""
}
