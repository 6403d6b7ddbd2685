package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	journals "github.com/dockchains/dockchain/node/audit/replicas"
)

// openJournalCopies opens the local replicas of other machines' journals.
func (n *Node) openJournalCopies() (journalcopies.Config, error) {
	keeper, err := journals.Open(journals.Config{
		Dir:     filepath.Join(n.cfg.Home, "journal-copies"),
		Limits:  n.cfg.Journal,
		Now:     n.cfg.Now,
		Certain: n.safeNow,
		Log:     n.log.With("component", "journal"),
	})
	if err != nil {
		return journalcopies.Config{}, err
	}
	n.onClose(keeper.Close)
	return journalcopies.Config{
		Keeper: keeper,
		Of:     n.cfg.JournalCopiesOf,
		To:     n.cfg.JournalCopy,
		Sealer: func() journalcopies.Sealer { return n.services.Sealer },
		Seals:  len(n.cfg.JournalTrustees) > 0,
	}, nil
}

func (c Config) validateJournalCopies() error {
	errs := []error{c.validateTrustees()}
	for _, to := range c.JournalCopy {
		if err := journalcopies.CheckPeer(to); err != nil {
			errs = append(errs, fmt.Errorf("journal-copy: %w", err))
		}
	}
	return errors.Join(errs...)
}

// AllJournals implements [httpapi.Journal].
func (d journalAPI) AllJournals(ctx context.Context, req api.JournalRequest) (api.HostEntries, error) {
	f := journal.Filter{Image: req.Image, Container: req.Container, Since: req.Since, Until: req.Until}
	page, err := d.n.services.Copier.All(ctx, d.n.journal, f, req.Ends, req.Limit, req.Wait)
	if err == nil && req.Ends == nil {
		page.Periods, err = d.n.services.Copier.Periods(ctx, d.n.journal, f, d.isWatching())
	}
	return page, err
}
