package logs

import (
	"log/slog"
	"slices"
	"sync/atomic"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Catalog is what this node knows of all authors' releases.
type Catalog struct {
	*Room

	// Shares are the images of other registries that somebody shares.
	Shares Shares

	log       *slog.Logger
	Heads     *reconcile.Index // of all logs here
	named     named
	refolding transfers.KeyedMutex // one change of what stands of a log at a time
	hear      []func([]*ledger.Entry) error
	also      atomic.Pointer[[]func([]*ledger.Entry)]
	claims    atomic.Pointer[Claims]
	members   atomic.Pointer[MemberList]
	pass      pass
	hearers   hearers
}

// NewCatalog reads whom this node's user gave a name. The entries that the index lacks are
// for Compare and CatchUp.
func NewCatalog(r *Room, log *slog.Logger) (*Catalog, error) {
	x := &Catalog{Room: r, log: log, Heads: reconcile.NewIndex(), hearers: hearers{all: r.Me.Given}}
	x.Shares = Shares{x}
	return x, x.LearnNames()
}

// OnEntries has others hear of the entries that the index has got, one after the other.
// It is called before any come.
func (c *Catalog) OnEntries(hear ...func([]*ledger.Entry) error) { c.hear = hear }

// AlsoHear has one more hear of them, after all others. It may be called while entries come, by one at a time.
func (c *Catalog) AlsoHear(hear func([]*ledger.Entry)) {
	all := []func([]*ledger.Entry){hear}
	if before := c.also.Load(); before != nil {
		all = slices.Concat(*before, all)
	}
	c.also.Store(&all)
}
