package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// Default and limits for journal requests.
const (
	defaultJournalPage = 100
	maxJournalPage     = 1000
	maxJournalWait     = time.Minute
)

// Journal reads, proves and verifies a node's journal. [api.Client] implements it.
type Journal interface {
	JournalEntries(context.Context, api.JournalRequest) (api.JournalPage, error)
	ProveJournal(ctx context.Context, entry uint64) (api.JournalProof, error)
	VerifyJournal(context.Context) (api.JournalCheck, error)
	// ProveStretch proves all entries in a time range.
	ProveStretch(context.Context, api.StretchRequest) (api.Stretch, error)
	// AllJournals returns the latest entries of this node's event journal and its replicas of other machines'
	// journals, in time order. If the request has a cursor in Ends, it resumes there. It ignores From and Before.
	AllJournals(context.Context, api.JournalRequest) (api.HostEntries, error)
}

func (s *server) journalRoutes(mux *router) {
	if s.Journal == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/journal", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.JournalPage, error) {
			req, err := journalRequest(r.URL.Query())
			if err != nil {
				return api.JournalPage{}, err
			}
			page, err := s.Journal.JournalEntries(ctx, req)
			page.Entries = orEmpty(page.Entries)
			return page, err
		})
	})
	mux.HandleFunc("GET /api/v1/journal/proof", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.JournalProof, error) {
			n, err := indexOf(r.URL.Query(), "entry")
			if err != nil {
				return api.JournalProof{}, err
			}
			return s.Journal.ProveJournal(ctx, n)
		})
	})
	mux.HandleFunc("GET /api/v1/journal/verify", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.JournalCheck, error) {
			c, err := s.Journal.VerifyJournal(ctx)
			c.Faults, c.Witnesses = orEmpty(c.Faults), orEmpty(c.Witnesses)
			return c, err
		})
	})
}

func journalRequest(q url.Values) (req api.JournalRequest, err error) {
	req.Image, req.Container = q.Get("image"), q.Get("container")
	for name, at := range map[string]*time.Time{"since": &req.Since, "until": &req.Until} {
		if text := q.Get(name); text != "" {
			if *at, err = time.Parse(time.RFC3339Nano, text); err != nil {
				return req, fmt.Errorf("%w: %s must be a time such as 2026-12-21T14:00:00Z: %q", api.ErrBadRequest, name, text)
			}
		}
	}
	if q.Has("before") {
		if req.Before, err = indexOf(q, "before"); err != nil {
			return req, err
		}
	}
	if q.Has("from") {
		from, err := indexOf(q, "from")
		if err != nil {
			return req, err
		}
		req.From = &from
	}
	if text := q.Get("wait"); text != "" {
		if req.Wait, err = time.ParseDuration(text); err != nil || req.Wait < 0 {
			return req, fmt.Errorf("%w: wait must be a time such as 30s: %q", api.ErrBadRequest, text)
		}
	}
	if req.Limit, err = limitOf(q); err != nil {
		return req, err
	}
	if req.Limit == 0 {
		req.Limit = defaultJournalPage
	}
	req.Limit, req.Wait = min(req.Limit, maxJournalPage), min(req.Wait, maxJournalWait)
	return req, nil
}
