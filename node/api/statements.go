package api

import (
	"context"
	"net/http"
)

// Endorse signs an endorsement of an image.
func (c *Client) Endorse(ctx context.Context, req EndorseRequest) (Said, error) {
	return c.postStatement(ctx, "endorse", req)
}

// Attest signs an in-toto attestation about an image.
func (c *Client) Attest(ctx context.Context, req AttestRequest) (Said, error) {
	return c.postStatement(ctx, "attest", req)
}

// Vouch signs a log entry in favor of another author. Nodes that trust this node's author then accept more of that
// other author's log.
func (c *Client) Vouch(ctx context.Context, req VouchRequest) (Said, error) {
	return c.postStatement(ctx, "vouch", req)
}

// Transfer gives a repository to another author.
func (c *Client) Transfer(ctx context.Context, req TransferRequest) (Said, error) {
	return c.postStatement(ctx, "transfer", req)
}

// AcceptRepository accepts a repository transfer from another author.
func (c *Client) AcceptRepository(ctx context.Context, req AcceptRequest) (Said, error) {
	return c.postStatement(ctx, "accept", req)
}

// ProposeKeys drafts a log entry that changes the keys of the node's author, for the key holders to sign.
func (c *Client) ProposeKeys(ctx context.Context, req KeyChange) (Said, error) {
	return c.postStatement(ctx, "author/propose", req)
}

// AppendProposal appends a proposed entry that has enough signatures to the log of the node's author.
func (c *Client) AppendProposal(ctx context.Context, proposal string) (Said, error) {
	return c.postStatement(ctx, "ledger/append"+wayQuery(Way{Keeper: c.keeper}), AppendRequestBody{proposal})
}

func (c *Client) postStatement(ctx context.Context, route string, req any) (Said, error) {
	var res Said
	err := c.call(ctx, http.MethodPost, route, req, &res)
	return res, err
}
