package network

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/serve/httpapi"
)

// journalAPI implements [httpapi.Journal].
type journalAPI struct{ n *Network }

var _ httpapi.Journal = journalAPI{}

// disabledReason returns why the journal is disabled, or "" if it is enabled.
func (d journalAPI) disabledReason() (string, error) {
	err := d.n.keyring.MaySign()
	if errors.Is(err, authorkeys.ErrSeveralKeys) {
		return err.Error(), nil
	}
	return "", err
}

// JournalEntries returns the page of this machine's journal entries that req selects.
func (d journalAPI) JournalEntries(ctx context.Context, req api.JournalRequest) (page api.JournalPage, err error) {
	j := d.n.Journal
	if page.Refused, err = d.disabledReason(); err != nil || page.Refused != "" {
		return page, err
	}
	f := journal.Filter{Image: req.Image, Container: req.Container, Since: req.Since, Until: req.Until}
	page.Journal, page.Next = j.Number(), j.Size()
	if req.From != nil {
		page.Entries, page.Next, err = j.After(ctx, f, *req.From, req.Limit, req.Wait)
	} else {
		page.Entries, err = j.Last(ctx, f, req.Before, req.Limit)
	}
	if err == nil && req.From == nil && req.Before == 0 {
		page.Period, err = j.Period(ctx, f, d.isWatching())
	}
	if err != nil {
		err = fmt.Errorf("reading the journal: %w", err)
	}
	return page, err
}

func (d journalAPI) isWatching() bool { return d.n.watcher != nil && d.n.watcher.Stats().Listening }

// ProveJournal returns a proof that the entry with the given number is in this machine's journal.
func (d journalAPI) ProveJournal(ctx context.Context, entry uint64) (api.JournalProof, error) {
	id := d.n.Me.ID
	head, err := d.n.Ledger.Head(id)
	if err != nil {
		return api.JournalProof{}, err
	}
	author, err := d.n.Ledger.Prove(ctx, id, head.Size-1)
	if err != nil {
		return api.JournalProof{}, err
	}
	b, err := d.n.Journal.Prove(entry, author)
	if errors.Is(err, journal.ErrNoEntry) || errors.Is(err, journal.ErrGone) {
		err = fmt.Errorf("%w: %w", api.ErrNotFound, err)
	}
	return api.JournalProof{Entry: entry, Proof: string(b)}, err
}

// VerifyJournal checks this machine's journal for changed or missing entries.
func (d journalAPI) VerifyJournal(ctx context.Context) (c api.JournalCheck, err error) {
	j := d.n.Journal
	if c.Refused, err = d.disabledReason(); err != nil || c.Refused != "" {
		return c, err
	}
	if c.Entries, c.Faults, err = j.Verify(ctx); err != nil {
		return c, err
	}
	dates, err := j.Dates(ctx, d.n.Dates.Checker(), d.n.now())
	if err != nil && len(c.Faults) == 0 { // any faults already explain the read error
		return c, err
	}
	if len(dates.Days)+len(dates.NotDated) > 0 || dates.Changed != nil {
		c.Dates = &dates
	}
	c.Before = j.Predecessor()
	c.Journal, c.Configured = j.Number(), len(d.n.Witnesses.Set.Clients) > 0
	var asking sync.WaitGroup
	asking.Go(func() { c.Lost = j.Lost(d.n.Witnesses.KnownJournals(ctx, j)) })
	c.Witnesses = d.n.Witnesses.CheckJournal(ctx, j)
	asking.Wait()
	c.Cosigned, c.CosignedBy = authorlog.CosignedBy(c.Witnesses)
	return c, nil
}

// AllJournals implements [httpapi.Journal].
func (d journalAPI) AllJournals(ctx context.Context, req api.JournalRequest) (api.HostEntries, error) {
	f := journal.Filter{Image: req.Image, Container: req.Container, Since: req.Since, Until: req.Until}
	page, err := d.n.Copier.All(ctx, d.n.Journal, f, req.Ends, req.Limit, req.Wait)
	if err == nil && req.Ends == nil {
		page.Periods, err = d.n.Copier.Periods(ctx, d.n.Journal, f, d.isWatching())
	}
	return page, err
}

// ProveStretch returns a proof of the journal entries in the time range that req selects.
func (d journalAPI) ProveStretch(ctx context.Context, req api.StretchRequest) (api.Stretch, error) {
	return d.n.Copier.Prove(ctx, d.n.Journal, req)
}
