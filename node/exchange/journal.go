package exchange

import (
	"context"

	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Types for cosigning a node's journal and for checking it against its witnesses.
type (
	Journal       = authorlog.Journal
	SignedJournal = authorlog.SignedJournal
	JournalSeen   = authorlog.JournalSeen
)

// Results of comparing a journal with the checkpoint that a witness last cosigned.
const (
	JournalSame      = authorlog.JournalSame
	JournalAhead     = authorlog.JournalAhead
	JournalDifferent = authorlog.JournalDifferent
	JournalUnseen    = authorlog.JournalUnseen
	JournalNoAnswer  = authorlog.JournalNoAnswer
)

// KeepJournal has the witnesses of this author's log cosign a journal, until ctx ends.
//
// Deprecated: Nothing replaces it. A node from package node has its witnesses cosign its journal by itself.
func (x *Exchange) KeepJournal(ctx context.Context, j Journal) {
	x.services().Witnesses.RunJournalCosigning(ctx, j)
}

// CheckJournal compares the event journal j with the checkpoint of it that each of this author's witnesses last
// cosigned.
func (x *Exchange) CheckJournal(ctx context.Context, j SignedJournal) []JournalSeen {
	return x.services().Witnesses.CheckJournal(ctx, j)
}

// KnownJournals asks this author's witnesses which of the author's event journals they have cosigned. j signs the
// query.
func (x *Exchange) KnownJournals(ctx context.Context, j authorlog.JournalQuerySigner) []witness.KnownJournal {
	return x.services().Witnesses.KnownJournals(ctx, j)
}

// JournalCosignedBy summarizes the witnesses' responses in seen. size is the largest number of journal entries that at
// least two witnesses have cosigned. If only one witness has cosigned, it is that witness's number. by is how many
// witnesses have cosigned at least size entries.
//
// Deprecated: Use [github.com/dockchains/dockchain/node/api.Client.VerifyJournal], whose result has these numbers in
// Cosigned and CosignedBy.
func JournalCosignedBy(seen []JournalSeen) (size uint64, by int) { return authorlog.CosignedBy(seen) }

// HasWitnesses reports whether any witnesses are configured.
//
// Deprecated: Use [github.com/dockchains/dockchain/node/api.Client.WitnessStatus] to get the node's witness policy, and
// [github.com/dockchains/dockchain/node/api.Client.ExplainPolicy] to list its witnesses.
func (x *Exchange) HasWitnesses() bool { return len(x.services().Witnesses.Set.Clients) > 0 }
