package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/reputation/runs"
)

// How images stand with this node's user, as the exchange has it.
type (
	Standing           = runs.Standing
	RanSaid            = runs.Said
	Standings          = trustpolicy.Standings
	Counted            = trustpolicy.Counted
	RepositoryStanding = trustpolicy.RepositoryStanding
	JudgementRequest   = trustpolicy.JudgementRequest
	RanReport          = trustpolicy.RanReport
	Reports            = trustpolicy.Reports
	ReportsRequest     = trustpolicy.ReportsRequest
)

// Judgements are whose word on images counts. A [Client] is one.
type Judgements interface {
	TrustJudgement(context.Context, JudgementRequest) (Said, error)
	Standings(ctx context.Context, author string) (Standings, error)
	Reports(context.Context) (Reports, error)
	ShareReports(context.Context, ReportsRequest) (Reports, error)
}

func (s *server) standingRoutes(mux *router) {
	if s.Judgements == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/standing", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (Standings, error) {
			return s.Judgements.Standings(ctx, r.URL.Query().Get("author"))
		})
	})
	mux.HandleFunc("GET /api/v1/journal/reports", func(w http.ResponseWriter, r *http.Request) { respond(w, r, s.Judgements.Reports) })
	mux.HandleFunc("POST /api/v1/journal/reports", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Judgements.ShareReports) })
	mux.HandleFunc("POST /api/v1/judgement", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Judgements.TrustJudgement) })
}

var _ Judgements = (*Client)(nil)

// TrustJudgement says that another author judges images well.
func (c *Client) TrustJudgement(ctx context.Context, req JudgementRequest) (Said, error) {
	return c.postStatement(ctx, "judgement", req)
}

// Standings tells whose word on images counts and, with an author's name, how that one's images
// stand.
func (c *Client) Standings(ctx context.Context, author string) (Standings, error) {
	var res Standings
	path := "standing"
	if author != "" {
		path += "?author=" + url.QueryEscape(author)
	}
	err := c.call(ctx, http.MethodGet, path, nil, &res)
	return res, err
}

// Reports tells what would become public of the images that ran on the node's machine.
func (c *Client) Reports(ctx context.Context) (Reports, error) {
	var res Reports
	err := c.call(ctx, http.MethodGet, "journal/reports", nil, &res)
	return res, err
}

// ShareReports has the node tell everybody, every four weeks, what ran there, or no more.
func (c *Client) ShareReports(ctx context.Context, req ReportsRequest) (Reports, error) {
	var res Reports
	err := c.call(ctx, http.MethodPost, "journal/reports", req, &res)
	return res, err
}
