package node

import (
	"context"
	"path/filepath"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/journal/tally"
)

// topImages tells how images did here, and by which releases others know them.
type topImages struct {
	*tally.Tally
	exchange *exchange.Exchange
}

// Top implements api.Top.
func (t topImages) Top(_ context.Context, req api.TopRequest) (api.TopImages, error) {
	images, total := t.Tally.Top(req)
	for i := range images {
		images[i].Release = t.exchange.ReleasedAs(images[i].Digest)
	}
	return api.TopImages{Images: images, Total: total}, nil
}

// openTally opens the per-image statistics of the journal.
func (n *Node) openTally() {
	manifestOf := func(name, config string) string {
		return images.LoadedManifest(n.store.Storage(), n.index, name, config)
	}
	file := filepath.Join(n.cfg.Home, "tally")
	n.tally = tally.OpenKnown(n.journal, file, manifestOf, n.safeNow, n.log.With("component", "journal"))
}
