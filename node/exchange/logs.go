package exchange

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// Logs and their proofs.
type (
	CheckedProof = authorlog.CheckedProof
	ExportedLog  = authorlog.ExportedLog
	LedgerProof  = authorlog.LedgerProof
	Log          = authorlog.Log
	LogEntry     = authorlog.LogEntry
	LogRequest   = authorlog.LogRequest
	Records      = authorlog.Records
)

// The size limit and the kinds of proofs.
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

// CheckProof verifies what ProveRelease made, or any proved entry, without any
// store.
func CheckProof(proof []byte) (CheckedProof, error) { return authorlog.CheckProof(proof) }

// About describes e in one line.
func About(e *ledger.Entry) string { return authorlog.DescribeEntry(e) }

// ExportLog writes a log as C2SP tiles into a directory of this machine, or
// brings one up to date.
func (x *Exchange) ExportLog(ctx context.Context, name, dir string) (ExportedLog, error) {
	return x.services().Reader.ExportLog(ctx, name, dir)
}

// Log reads entries of an author's log, all of them of one history.
func (x *Exchange) Log(ctx context.Context, req LogRequest) (Log, error) {
	return x.services().Reader.Log(ctx, req)
}

// LogEntry reads one entry of an author's log.
func (x *Exchange) LogEntry(ctx context.Context, name string, index uint64) (LogEntry, error) {
	return x.services().Reader.LogEntry(ctx, name, index)
}

// ProveRelease proves a release to strangers: of a name with a tag that it is the
// latest, of a magnet link or a name with a digest that it is in the log.
func (x *Exchange) ProveRelease(ctx context.Context, text string) (LedgerProof, error) {
	return x.services().Reader.ProveRelease(ctx, text)
}
