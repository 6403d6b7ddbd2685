package node

import (
	"context"
	"path/filepath"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/node/journal/tally"
)

// openTally opens what the journal says of images.
func (n *Node) openTally() {
	n.tally = tally.Open(n.journal, filepath.Join(n.cfg.Home, "tally"), n.safeNow, n.log.With("component", "journal"))
	n.tally.Known = n.exchange.LoadedAs
	n.exchange.CountRuns(n.tally)
}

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
