package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strconv"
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

// publicRoutes registers the log tile, witness and web seed routes, which third-party tools use.
func (s *server) publicRoutes(mux *router) {
	if s.Logs != nil {
		mux.Handle(ledgerPrefix+"/", http.StripPrefix(ledgerPrefix, tiles.Handlers(s.Logs, func(err error) {
			s.Log.Warn("cannot serve a log", "err", err)
		})))
	}
	if s.Witness != nil {
		mux.Handle("POST "+witnessPrefix+"/add-checkpoint", http.StripPrefix(witnessPrefix, s.Witness))
	}
	if s.WebSeed != nil {
		s.webSeedRoutes(mux)
	}
}

func (s *server) log(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.Log, error) {
		req, err := logRequest(r.URL.Query())
		if err != nil {
			return api.Log{}, err
		}
		return s.backend.Logs.Log(ctx, req)
	})
}

func logRequest(q url.Values) (api.LogRequest, error) {
	req := api.LogRequest{Author: q.Get("author")}
	if q.Has("from") {
		from, err := indexOf(q, "from")
		if err != nil {
			return req, err
		}
		req.From = &from
	}
	limit, err := limitOf(q)
	req.Limit = limit
	return req, err
}

func limitOf(q url.Values) (int, error) {
	if !q.Has("limit") {
		return 0, nil
	}
	n, err := strconv.Atoi(q.Get("limit"))
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%w: limit must be a number, 0 or more: %q", api.ErrBadRequest, q.Get("limit"))
	}
	return n, nil
}

func indexOf(q url.Values, name string) (uint64, error) {
	n, err := strconv.ParseUint(q.Get(name), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%w: %s must be a number, 0 or more: %q", api.ErrBadRequest, name, q.Get(name))
	}
	return n, nil
}

func (s *server) entry(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.LogEntry, error) {
		index, err := indexOf(r.URL.Query(), "index")
		if err != nil {
			return api.LogEntry{}, err
		}
		return s.backend.Logs.LogEntry(ctx, r.URL.Query().Get("author"), index)
	})
}

func (s *server) prove(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.LedgerProof, error) {
		q := r.URL.Query()
		prove := s.backend.Logs.ProveRelease
		if q.Get("signatures") == "true" {
			prove = s.backend.Logs.ProveSignatures
		}
		p, err := prove(ctx, q.Get("ref"))
		if err != nil {
			return p, err
		}
		return authorlog.ProofIn(p, q.Get("format"))
	})
}

func (s *server) export(w http.ResponseWriter, r *http.Request) {
	r, done := s.withClientResources(r)
	defer done()
	stream(s, w, r, func(ctx context.Context, req api.ExportRequestBody, _ func(api.Progress)) (api.ExportedLog, error) {
		return s.backend.Logs.ExportLog(ctx, req.Author, req.Dir)
	})
}
