package exchange

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/audit/replicas"
	"github.com/dockchains/dockchain/node/exchange/internal/compat"
)

// JournalCopying configures the replication of journals between nodes.
type JournalCopying = journalcopies.Config

// CheckJournalPeer returns an error unless text is a peer ID or a multiaddr that ends in a peer ID.
//
// Deprecated: Use [github.com/dockchains/dockchain/node.Config.Validate], which checks each address in JournalCopy in
// the same way.
func CheckJournalPeer(text string) error { return journalcopies.CheckPeer(text) }

// JournalCopier returns the service that replicates journals between nodes.
//
// Deprecated: The service is internal. Set JournalCopy in [github.com/dockchains/dockchain/node.Config] to replicate a
// journal, and read the copies with [github.com/dockchains/dockchain/node/api.Client.AllJournals].
func (x *Exchange) JournalCopier() *compat.Copier { return compat.NewCopier(x.services()) }

// CopyJournal replicates j to the nodes listed in to, until ctx ends.
//
// Deprecated: Set JournalCopy in [github.com/dockchains/dockchain/node.Config]. The node then replicates its journal by
// itself.
func (x *Exchange) CopyJournal(ctx context.Context, j *journal.Journal, to []string) error {
	return x.services().Copier.Bring(ctx, j, to)
}

// JournalsCopied returns the status of journal replication. The result to lists the nodes that hold a copy of this
// node's journal, and here lists the other nodes' journals stored on this one. size is the current number of entries
// in this node's journal.
//
// Deprecated: Use [github.com/dockchains/dockchain/node/api.Client.Status], whose result has these lists in
// JournalCopiedTo and JournalCopies.
func (x *Exchange) JournalsCopied(size uint64) (to []JournalCopiedTo, here []JournalCopy) {
	return x.services().StatusReader.JournalCopies(size)
}

// Types for reading the event journals of several machines as one list.
type (
	HostEntry   = journalcopies.HostEntry
	HostEntries = journalcopies.HostEntries
)

// AllJournals returns the latest entries that match f, up to limit and ordered by time. It reads this node's journal,
// own, and its copies of other nodes' journals. If from holds the cursor of an earlier call, it returns the entries
// added since, and blocks for at most wait if there are none yet.
func (x *Exchange) AllJournals(
	ctx context.Context, own *journal.Journal, f journal.Filter, from replicas.Ends, limit int, wait time.Duration,
) (HostEntries, error) {
	return x.services().Copier.All(ctx, own, f, from, limit, wait)
}
