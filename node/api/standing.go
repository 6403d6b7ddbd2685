package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Standings is the result of [Client.Standings]: the people whose reports about images count for you, and the scores of
// the requested author's images.
//
// See [trustpolicy.Standings] for its fields.
type Standings = trustpolicy.Standings

// JudgementRequest asks [Client.TrustJudgement] to trust another author's reports about images. Set Author, and Until
// to the time when the trust expires.
//
// See [trustpolicy.JudgementRequest] for its fields.
type JudgementRequest = trustpolicy.JudgementRequest

// Reports holds the reports about images that ran on the node's machine, and says whether the node publishes them.
// [Client.Reports] and [Client.ShareReports] return it.
//
// See [trustpolicy.Reports] for its fields.
type Reports = trustpolicy.Reports

// ReportsRequest asks [Client.ShareReports] to start or stop publishing reports about the images that ran on the node's
// machine. Set On to start.
//
// See [trustpolicy.ReportsRequest] for its fields.
type ReportsRequest = trustpolicy.ReportsRequest

// Types for standing: the score that an image gets from the reports of people whom the user trusts.
type (
	Standing           = runs.Standing
	RanSaid            = runs.Said
	Counted            = trustpolicy.Counted
	RepositoryStanding = trustpolicy.RepositoryStanding
	RanReport          = trustpolicy.RanReport
)

// TrustJudgement signs a statement that the node's author trusts another author's opinion of images.
func (c *Client) TrustJudgement(ctx context.Context, req JudgementRequest) (Said, error) {
	return c.postStatement(ctx, "judgement", req)
}

// Standings lists the people whose opinion of images the user trusts. If author is set, it also returns the scores of
// that author's images.
func (c *Client) Standings(ctx context.Context, author string) (Standings, error) {
	var res Standings
	path := "standing"
	if author != "" {
		path += "?author=" + url.QueryEscape(author)
	}
	err := c.call(ctx, http.MethodGet, path, nil, &res)
	return res, err
}

// Reports previews the reports that the node would publish about the images that ran on its machine.
func (c *Client) Reports(ctx context.Context) (Reports, error) {
	var res Reports
	err := c.call(ctx, http.MethodGet, "journal/reports", nil, &res)
	return res, err
}

// ShareReports enables or disables publishing, every four weeks, reports about the images that ran on the node's
// machine.
func (c *Client) ShareReports(ctx context.Context, req ReportsRequest) (Reports, error) {
	var res Reports
	err := c.call(ctx, http.MethodPost, "journal/reports", req, &res)
	return res, err
}
