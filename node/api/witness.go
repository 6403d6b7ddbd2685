package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/author/authorlog"
)

// WitnessStatus reports which logs the node has cosigned as a witness, and which witnesses cosign the node's own log.
func (c *Client) WitnessStatus(ctx context.Context, req CosignedRequest) (WitnessStatus, error) {
	q := url.Values{}
	if req.After != "" {
		q.Set("after", req.After)
	}
	if req.Limit != 0 {
		q.Set("limit", strconv.Itoa(req.Limit))
	}
	var res WitnessStatus
	err := c.call(ctx, http.MethodGet, "witness?"+q.Encode(), nil, &res)
	return res, err
}

// Outcomes of asking a witness to cosign the author's log, as reported in a PolicyStatus.
const (
	AnswerCosigned = authorlog.AnswerCosigned
	AnswerRefused  = authorlog.AnswerRefused
	AnswerNone     = authorlog.AnswerNone
)

// Sighting reports what the witnesses have cosigned of an author's log. target names the author or one of the author's
// releases.
func (c *Client) Sighting(ctx context.Context, target string) (Sighted, error) {
	var res Sighted
	err := c.call(ctx, http.MethodGet, "witness/sighting?"+url.Values{"target": {target}}.Encode(), nil, &res)
	return res, err
}

// ExplainPolicy parses and describes a witness policy, and optionally queries its witnesses.
func (c *Client) ExplainPolicy(ctx context.Context, req PolicyRequest) (PolicyStatus, error) {
	var res PolicyStatus
	err := c.call(ctx, http.MethodPost, "witness/policy", req, &res)
	return res, err
}
