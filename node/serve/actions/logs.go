package actions

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// LogsDeps are the services that Logs uses.
type LogsDeps struct {
	Node     Node
	Syncer   *authorlog.Syncer
	Reader   *authorlog.Reader
	Dates    *authorlog.Dates
	Prover   *views.Prover
	Verifier *trustpolicy.Verifier
}

// Logs reads authors' logs, and proves their entries.
type Logs struct{ deps LogsDeps }

// NewLogs returns the actions on logs.
func NewLogs(deps LogsDeps) *Logs { return &Logs{deps} }

// Log lists log entries. It first fetches the requested author's log if the node has left it out.
func (l *Logs) Log(ctx context.Context, req api.LogRequest) (api.Log, error) {
	l.deps.Syncer.RequireAuthor(ctx, req.Author)
	return l.deps.Reader.Log(ctx, req)
}

// LogEntry returns one log entry. It first fetches the log if the node has left it out.
func (l *Logs) LogEntry(ctx context.Context, name string, index uint64) (api.LogEntry, error) {
	l.deps.Syncer.RequireAuthor(ctx, name)
	return l.deps.Reader.LogEntry(ctx, name, index)
}

// ExportLog writes an author's log to dir. If the client passes file descriptors, dir is opened by the client.
func (l *Logs) ExportLog(ctx context.Context, name, dir string) (api.ExportedLog, error) {
	l.deps.Syncer.RequireAuthor(ctx, name)
	return l.deps.Node.ExportLog(ctx, l.deps.Reader, name, dir)
}

// ProveInclusion returns a proof that the release named by target is in its author's log, for the format tlog.
func (l *Logs) ProveInclusion(ctx context.Context, target string) (api.LedgerProof, error) {
	l.deps.Syncer.RequireImage(ctx, target)
	return l.deps.Reader.ProveInclusion(ctx, target)
}

// ProveRelease returns a proof of the release named by target and of whether it is revoked, with its timestamps.
func (l *Logs) ProveRelease(ctx context.Context, target string) (api.LedgerProof, error) {
	l.deps.Syncer.RequireImage(ctx, target)
	return l.withDatesAndManifests(ctx, target, l.deps.Reader.ProveRelease)
}

// ProveSignatures returns a proof that the signatures of the image target are in their signers' logs, with the
// timestamps of all signers.
func (l *Logs) ProveSignatures(ctx context.Context, target string) (api.LedgerProof, error) {
	l.deps.Syncer.RequireImage(ctx, target)
	return l.withDatesAndManifests(ctx, target, l.deps.Prover.ProveSignatures)
}

func (l *Logs) withDatesAndManifests(
	ctx context.Context, target string, prove func(context.Context, string) (api.LedgerProof, error),
) (api.LedgerProof, error) {
	p, err := prove(ctx, target)
	if err == nil {
		l.deps.Dates.AddTo(ctx, &p)
		l.deps.Verifier.AddManifests(ctx, &p)
	}
	return p, err
}
