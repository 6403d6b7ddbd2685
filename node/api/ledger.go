package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Path prefixes of the routes that need no token.
const (
	ledgerPrefix  = "/ledger"
	witnessPrefix = "/witness"
	webSeedPrefix = "/webseed"
)

// Kinds of proof about an author's log: that an entry is in the log, or that a release is the latest of its tag.
const (
	ProofLatest = authorlog.ProofLatest
	ProofEntry  = authorlog.ProofEntry
)

// MaxProof is the maximum size in bytes of an encoded proof that a release is in its author's log.
const MaxProof = ledger.MaxLatest

// MaxProofFile is the maximum size in bytes of a file that holds a proof of a log entry. It leaves room for a file
// that was saved as UTF-16.
const MaxProofFile = authorlog.MaxProofFile

// ErrNoProof means that a file does not hold a proof of a log entry, or is truncated.
var ErrNoProof = authorlog.ErrNoProof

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
	respond(w, r, func(ctx context.Context) (Log, error) {
		req, err := logRequest(r.URL.Query())
		if err != nil {
			return Log{}, err
		}
		return s.backend.Logs.Log(ctx, req)
	})
}

func logRequest(q url.Values) (LogRequest, error) {
	req := LogRequest{Author: q.Get("author")}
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
		return 0, fmt.Errorf("%w: limit must be a number, 0 or more: %q", ErrBadRequest, q.Get("limit"))
	}
	return n, nil
}

func indexOf(q url.Values, name string) (uint64, error) {
	n, err := strconv.ParseUint(q.Get(name), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%w: %s must be a number, 0 or more: %q", ErrBadRequest, name, q.Get(name))
	}
	return n, nil
}

func (s *server) entry(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (LogEntry, error) {
		index, err := indexOf(r.URL.Query(), "index")
		if err != nil {
			return LogEntry{}, err
		}
		return s.backend.Logs.LogEntry(ctx, r.URL.Query().Get("author"), index)
	})
}

func (s *server) prove(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (LedgerProof, error) {
		q := r.URL.Query()
		prove := s.backend.Logs.ProveRelease
		if q.Get("signatures") == "true" {
			prove = s.backend.Logs.ProveSignatures
		}
		p, err := prove(ctx, q.Get("ref"))
		if err != nil {
			return p, err
		}
		return p.In(q.Get("format"))
	})
}

func (s *server) export(w http.ResponseWriter, r *http.Request) {
	r, done := s.withClientResources(r)
	defer done()
	stream(s, w, r, func(ctx context.Context, req exportRequest, _ func(Progress)) (ExportedLog, error) {
		return s.backend.Logs.ExportLog(ctx, req.Author, req.Dir)
	})
}

// Log reads entries of an author's log.
func (c *Client) Log(ctx context.Context, req LogRequest) (Log, error) {
	q := url.Values{"author": {req.Author}}
	if req.From != nil {
		q.Set("from", strconv.FormatUint(*req.From, 10))
	}
	if req.Limit != 0 {
		q.Set("limit", strconv.Itoa(req.Limit))
	}
	var res Log
	err := c.call(ctx, http.MethodGet, "ledger/log?"+q.Encode(), nil, &res)
	return res, err
}

// LogEntry reads one entry of an author's log.
func (c *Client) LogEntry(ctx context.Context, author string, index uint64) (LogEntry, error) {
	q := url.Values{"author": {author}, "index": {strconv.FormatUint(index, 10)}}
	var res LogEntry
	err := c.call(ctx, http.MethodGet, "ledger/entry?"+q.Encode(), nil, &res)
	return res, err
}

// ProveRelease returns a proof of a release that anyone can check without a node.
func (c *Client) ProveRelease(ctx context.Context, target string) (LedgerProof, error) {
	var res LedgerProof
	err := c.call(ctx, http.MethodGet, "ledger/prove?"+url.Values{"ref": {target}}.Encode(), nil, &res)
	return res, err
}

// ProveReleaseAs is ProveRelease with a choice of format: "dockchain" (the default) or "tlog" (a C2SP tlog-proof).
func (c *Client) ProveReleaseAs(ctx context.Context, target, format string) (LedgerProof, error) {
	var res LedgerProof
	err := c.call(ctx, http.MethodGet, "ledger/prove?"+url.Values{"ref": {target}, "format": {format}}.Encode(), nil, &res)
	return res, err
}

// ExportLog writes a log as tiles into a directory of the node's machine.
func (c *Client) ExportLog(ctx context.Context, author, dir string) (ExportedLog, error) {
	var res ExportedLog
	err := c.stream(ctx, "ledger/export", exportRequest{author, dir}, nil, &res)
	return res, err
}
