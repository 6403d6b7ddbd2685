package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/sealing"
)

func (c Config) journalTrustees() api.Trustees {
	return api.Trustees{Trustees: c.JournalTrustees, Need: c.JournalNeed}
}

func (c Config) validateTrustees() error {
	err := sealing.ValidateTrustees(c.journalTrustees())
	if err == nil && len(c.JournalTrustees) > 0 && len(c.JournalCopy) == 0 {
		err = errors.New("trustees decrypt copies of the journal, so name a node with --journal-copy too")
	}
	if err != nil {
		return fmt.Errorf("journal-trustees: %w", err)
	}
	return nil
}

// ProveStretch returns a proof of the journal entries in the time range that req selects.
func (d journalAPI) ProveStretch(ctx context.Context, req api.StretchRequest) (api.Stretch, error) {
	return d.n.services.Copier.Prove(ctx, d.n.journal, req)
}
