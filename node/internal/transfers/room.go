package transfers

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/dockchains/dockchain/node/internal/domains"
)

// Transfers are those under way.
type Transfers struct {
	*domains.Domains

	log          *slog.Logger
	PullConfig   PullConfig // filled
	BlobLock     KeyedMutex // one download of a digest at a time
	Fetches      TransferList
	Priority     Priority
	ReadPriority ReadPriority
	PartialBlobs PartialBlobs
	PullList     *PullList
	Savings      *Savings
}

// New reads back the list of pulls.
func New(d *domains.Domains, cfg PullConfig, log *slog.Logger) (*Transfers, error) {
	book := NewSavings(d.Store.Upstream(), d.Now, log)
	book.safeNow = d.Certain
	x := &Transfers{Domains: d, log: log, PullConfig: cfg.Filled(), PullList: newPullList(d.Now, book), Savings: book}
	x.PullList.imageHasBlob = x.imageHasBlob
	if err := x.loadPulls(); err != nil {
		return nil, fmt.Errorf("reading the list of pulls: %w", err)
	}
	return x, nil
}

// Run writes the list of pulls down now and then, until ctx ends.
func (t *Transfers) Run(ctx context.Context) { t.flushLoop(ctx) }
