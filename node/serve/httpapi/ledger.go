package httpapi

import (
	"context"
	"net/http"
	"path"
	"strings"

	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Path prefixes of the routes that need no token.
const (
	ledgerPrefix  = "/ledger"
	witnessPrefix = "/witness"
	webSeedPrefix = "/webseed"
)

// isPublic reports whether p needs no token. Unclean paths, such as those with "..", are never public.
func isPublic(p string) bool {
	switch p {
	case "/healthz", "/readyz", "/metrics", witnessPrefix + "/add-checkpoint":
		return true
	}
	if isPageFile(p) {
		return true
	}
	return isContent(p) && path.Clean(p) == p
}

// isContent reports whether path p exposes logs or images. The witness route counts, because it reveals the sizes of
// logs.
func isContent(p string) bool {
	return strings.HasPrefix(p, ledgerPrefix+"/") || strings.HasPrefix(p, webSeedPrefix+"/") || p == witnessPrefix+"/add-checkpoint"
}

// Tiles adds the routes from which third-party tools read logs.
func (m *Mux) Tiles(logs tiles.Source) {
	h := tiles.Handlers(logs, func(err error) { m.log.Warn("cannot serve a log", "err", err) })
	m.routes.Handle(api.RouteTiles.Pattern, http.StripPrefix(ledgerPrefix, h))
}

type logService interface {
	Log(context.Context, api.LogRequest) (api.Log, error)
	LogEntry(ctx context.Context, author string, index uint64) (api.LogEntry, error)
	ProveInclusion(ctx context.Context, target string) (api.LedgerProof, error)
	ProveRelease(ctx context.Context, target string) (api.LedgerProof, error)
	ProveSignatures(ctx context.Context, target string) (api.LedgerProof, error)
	ExportLog(ctx context.Context, author, dir string) (api.ExportedLog, error)
}

// Logs adds the routes that read, prove and export the logs of authors.
func (m *Mux) Logs(logs logService) {
	handle(m, api.RouteLog, logs.Log)
	handle(m, api.RouteLogEntry, func(ctx context.Context, p api.LogEntryParams) (api.LogEntry, error) {
		return logs.LogEntry(ctx, p.Author, p.Index)
	})
	handle(m, api.RouteProve, func(ctx context.Context, p api.ProveParams) (api.LedgerProof, error) {
		prove := logs.ProveRelease
		switch {
		case p.Signatures:
			prove = logs.ProveSignatures
		case p.Format == authorlog.FormatTlog:
			prove = logs.ProveInclusion
		}
		proof, err := prove(ctx, p.Ref)
		if err != nil {
			return proof, err
		}
		return authorlog.ProofIn(proof, p.Format)
	})
	handleStream(m.lending, api.RouteExportLog,
		func(ctx context.Context, req api.ExportRequestBody, _ func(api.Progress)) (api.ExportedLog, error) {
			return logs.ExportLog(ctx, req.Author, req.Dir)
		})
}
