package exchange

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/exchange/internal/compat"
	"github.com/dockchains/dockchain/node/internal/journalcopies"
	"github.com/dockchains/dockchain/node/journal"
	"github.com/dockchains/dockchain/node/journal/copies"
)

// JournalCopying says whose journals are kept here beside this node's own.
type JournalCopying = journalcopies.Config

// CheckJournalPeer wants a peer id, or a multiaddr that ends in one.
func CheckJournalPeer(text string) error { return journalcopies.CheckPeer(text) }

// JournalCopier returns the service that replicates journals between nodes.
func (x *Exchange) JournalCopier() *compat.Copier { return compat.NewCopier(x.services()) }

// CopyJournal has other nodes keep a copy of a journal, until ctx ends.
func (x *Exchange) CopyJournal(ctx context.Context, j *journal.Journal, to []string) error {
	return x.services().Copier.Bring(ctx, j, to)
}

// JournalsCopied tells who keeps a copy of a journal of so many entries, and of whom this node
// keeps one.
func (x *Exchange) JournalsCopied(size uint64) (to []JournalCopiedTo, here []JournalCopy) {
	for _, t := range x.services().Copier.Targets(size) {
		to = append(to, JournalCopiedTo(t))
	}
	if x.JournalCopying.Keeper == nil {
		return to, nil
	}
	for _, s := range x.JournalCopying.Keeper.List() {
		c := JournalCopy{
			Author: string(s.Author), Name: x.services().Catalog.NameOf(s.Author), Entries: s.Entries, Heard: s.Heard, Silent: s.Silent, Wrong: s.Wrong, Missed: s.Missed,
		}
		if s.Wrong != "" {
			c.Since = &s.Since
		}
		here = append(here, c)
	}
	return to, here
}

// Entries of the journals of several machines.
type (
	HostEntry   = journalcopies.HostEntry
	HostEntries = journalcopies.HostEntries
)

// AllJournals gives the last entries of this node's journal and of those that are copied here, by
// time, or those behind where a request before ended; then it waits for one.
func (x *Exchange) AllJournals(ctx context.Context, own *journal.Journal, f journal.Filter, from copies.Ends, limit int, wait time.Duration) (HostEntries, error) {
	return x.services().Copier.All(ctx, own, f, from, limit, wait)
}
