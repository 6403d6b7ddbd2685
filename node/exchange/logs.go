package exchange

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Types for reading authors' logs and for proving their entries.
type (
	CheckedProof = authorlog.CheckedProof
	ExportedLog  = authorlog.ExportedLog
	LedgerProof  = authorlog.LedgerProof
	Log          = authorlog.Log
	LogEntry     = authorlog.LogEntry
	LogRequest   = authorlog.LogRequest
	Records      = authorlog.Records
)

// The maximum size of a proof of a log entry, and the names of the kinds of proof.
const (
	MaxProofFile = authorlog.MaxProofFile
	ProofEntry   = authorlog.ProofEntry
	ProofLatest  = authorlog.ProofLatest
)

// Errors from checking records and proofs.
var (
	ErrForeignRecord = authorlog.ErrForeignRecord
	ErrNoProof       = authorlog.ErrNoProof
)

// CheckProof verifies a proof from ProveRelease, or the inclusion proof of any log entry. It needs no store.
func CheckProof(proof []byte) (CheckedProof, error) { return authorlog.CheckProof(proof) }

// About describes e in one line.
func About(e *ledger.Entry) string { return authorlog.DescribeEntry(e) }

// ExportLog writes the log of the author name to the local directory dir as C2SP tiles, or updates an earlier export
// in dir.
func (x *Exchange) ExportLog(ctx context.Context, name, dir string) (ExportedLog, error) {
	return x.services().Actions.Logs.ExportLog(ctx, name, dir)
}

// Log returns entries of an author's log. All come from one consistent version of the log. It first fetches the log
// if the node has left it out.
func (x *Exchange) Log(ctx context.Context, req LogRequest) (Log, error) {
	return x.services().Actions.Logs.Log(ctx, req)
}

// LogEntry reads one entry of an author's log.
func (x *Exchange) LogEntry(ctx context.Context, name string, index uint64) (LogEntry, error) {
	return x.services().Actions.Logs.LogEntry(ctx, name, index)
}

// ProveRelease returns a proof of a release that anyone can verify. For a tag, it proves that the release is the
// latest. For a magnet link or a digest, it proves that the release is in the log.
func (x *Exchange) ProveRelease(ctx context.Context, text string) (LedgerProof, error) {
	return x.services().Actions.Logs.ProveRelease(ctx, text)
}
