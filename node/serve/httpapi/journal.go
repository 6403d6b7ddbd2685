package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// Default and limits for journal requests.
const (
	defaultJournalPage = 100
	maxJournalPage     = 1000
	maxJournalWait     = time.Minute
)

// Journal reads, proves and verifies a node's journal. [api.Client] implements it.
type Journal interface {
	JournalEntries(context.Context, api.JournalRequest) (api.JournalPage, error)
	ProveJournal(ctx context.Context, entry uint64) (api.JournalProof, error)
	VerifyJournal(context.Context) (api.JournalCheck, error)
	// ProveStretch proves all entries in a time range.
	ProveStretch(context.Context, api.StretchRequest) (api.Stretch, error)
	// AllJournals returns the latest entries of this node's event journal and its replicas of other machines'
	// journals, in time order. If the request has a cursor in Ends, it resumes there. It ignores From and Before.
	AllJournals(context.Context, api.JournalRequest) (api.HostEntries, error)
}

// Journal adds the routes that read and prove the journal.
func (m *Mux) Journal(journal Journal) {
	handle(m, api.RouteJournal, func(ctx context.Context, req api.JournalRequest) (api.JournalPage, error) {
		page, err := journal.JournalEntries(ctx, withinLimits(req))
		page.Entries = orEmpty(page.Entries)
		return page, err
	})
	handle(m, api.RouteAllJournals, func(ctx context.Context, p api.AllJournalsParams) (api.HostEntries, error) {
		if p.From != "" {
			if err := json.Unmarshal([]byte(p.From), &p.Ends); err != nil || p.Ends == nil {
				return api.HostEntries{}, errBadCursor
			}
		}
		page, err := journal.AllJournals(ctx, withinLimits(p.JournalRequest))
		page.Entries = orEmpty(page.Entries)
		return page, err
	})
	handle(m, api.RouteProveJournal, func(ctx context.Context, p api.JournalProofParams) (api.JournalProof, error) {
		return journal.ProveJournal(ctx, p.Entry)
	})
	handle(m, api.RouteProveStretch, journal.ProveStretch)
	handleNoInput(m, api.RouteVerifyJournal, func(ctx context.Context) (api.JournalCheck, error) {
		c, err := journal.VerifyJournal(ctx)
		c.Faults, c.Witnesses = orEmpty(c.Faults), orEmpty(c.Witnesses)
		return c, err
	})
}

var errBadCursor = fmt.Errorf("%w: from must be the next field of an earlier response", api.ErrBadRequest)

func withinLimits(req api.JournalRequest) api.JournalRequest {
	req.Limit = min(cmp.Or(req.Limit, defaultJournalPage), maxJournalPage)
	req.Wait = min(req.Wait, maxJournalWait)
	return req
}
