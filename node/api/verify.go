package api

import (
	"context"

	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// VerifyRequest asks [Client.VerifyImage] to verify one image. Set Target to a name, a magnet link, or a source as in a
// [PublishRequest]. Set Quick to skip rehashing a release that the node has stored.
//
// See [trustpolicy.VerifyRequest] for its fields.
type VerifyRequest = trustpolicy.VerifyRequest

// CheckedAll is the result of [Client.VerifyAll]. It has one verification result for each image in the Docker Engine.
//
// See [trustpolicy.CheckedAll] for its fields.
type CheckedAll = trustpolicy.CheckedAll

// Checked is the verification result for one image of a [CheckedAll].
type Checked = trustpolicy.Checked

// Verify returns the verdict on target: a reference, a magnet link, or any image source that Publish accepts.
func (c *Client) Verify(ctx context.Context, target string, progress func(Progress)) (Verified, error) {
	return c.VerifyImage(ctx, VerifyRequest{Target: target}, progress)
}

// VerifyImage is like Verify, with the additional options in req.
func (c *Client) VerifyImage(ctx context.Context, req VerifyRequest, progress func(Progress)) (Verified, error) {
	var res Verified
	err := c.stream(ctx, "verify", req, progress, &res)
	return res, err
}

// VerifyAll checks every image in the Docker Engine against the trust policy.
func (c *Client) VerifyAll(ctx context.Context, progress func(Progress)) (CheckedAll, error) {
	var res CheckedAll
	err := c.stream(ctx, "verify/all", EmptyRequestBody{}, progress, &res)
	return res, err
}
