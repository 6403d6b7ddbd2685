package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/trust/claims"
)

// ClaimRequest names the claim that [Client.Claim] makes or [Client.EndClaim] withdraws. Set Name to a domain,
// github.com/ACCOUNT or REGISTRY/NAMESPACE.
//
// See [claims.ClaimRequest] for its fields.
type ClaimRequest = claims.ClaimRequest

// Claimed is the result of [Client.Claim]: the log entry that claims the name, and the claim's status.
//
// See [claims.Claimed] for its fields.
type Claimed = claims.Claimed

// OwnClaim is a domain, account or registry namespace that the node's author claims to own, with the state of its
// proof. [Client.Claims] lists these claims.
//
// See [claims.OwnClaim] for its fields.
type OwnClaim = claims.OwnClaim

// Types for name claims, which link an author to a domain or an account.
type (
	Name        = authorlog.Name
	ChangedName = claims.ChangedName
)

type ClaimsResponseBody struct {
	Claims []OwnClaim `json:"claims"`
}

// Claims lists the domains and accounts that the node's author claims to own.
func (c *Client) Claims(ctx context.Context) ([]OwnClaim, error) {
	var res ClaimsResponseBody
	err := c.call(ctx, http.MethodGet, "author/claims", nil, &res)
	return res.Claims, err
}

// CheckClaim is like [Client.Claims], but first checks the proof of name if the author claims it. It signs nothing.
func (c *Client) CheckClaim(ctx context.Context, name string) ([]OwnClaim, error) {
	var res ClaimsResponseBody
	err := c.call(ctx, http.MethodGet, "author/claims?check="+url.QueryEscape(name), nil, &res)
	return res.Claims, err
}

// Claim records in the author's log that the author owns a domain or account, unless the log already says so. It then
// checks the proof of ownership that the domain or account publishes.
func (c *Client) Claim(ctx context.Context, req ClaimRequest) (Claimed, error) {
	var res Claimed
	err := c.call(ctx, http.MethodPost, "author/claims", req, &res)
	return res, err
}

// EndClaim withdraws the author's claim to own a domain or account.
func (c *Client) EndClaim(ctx context.Context, req ClaimRequest) (Said, error) {
	var res Said
	path, err := namePath(req.Name)
	if err != nil {
		return res, err
	}
	path += wayQuery(req.Way)
	err = c.call(ctx, http.MethodDelete, "author/claims/"+path, nil, &res)
	return res, err
}
