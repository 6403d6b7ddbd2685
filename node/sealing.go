package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/sealing"
)

func (c Config) journalTrustees() sealing.Trustees {
	return sealing.Trustees{Trustees: c.JournalTrustees, Need: c.JournalNeed}
}

func (c Config) validateTrustees() error {
	err := c.journalTrustees().Validate()
	if err == nil && len(c.JournalTrustees) > 0 && len(c.JournalCopy) == 0 {
		err = errors.New("they open copies of the journal, so name a node with --journal-copy too")
	}
	if err != nil {
		return fmt.Errorf("journal-trustees: %w", err)
	}
	return nil
}

func (n *Node) openSealing() (err error) {
	rooms := n.exchange.Rooms()
	n.sealer, err = sealing.New(rooms.Validator.Room, sealing.Config{
		Home: n.cfg.Home, KeyFile: filepath.Join(n.cfg.authorDir(), "reader.key"), Journal: n.cfg.journalTrustees(),
		Sources: authorlog.SourcesOf(rooms.Puller, n.exchange.Pushed),
	}, n.log)
	return err
}

// ProveStretch implements api.Stretches.
func (d journalAPI) ProveStretch(ctx context.Context, req api.StretchRequest) (api.Stretch, error) {
	return d.n.exchange.JournalCopier().Prove(ctx, d.n.journal, req)
}
