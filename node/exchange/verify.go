package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// Request and result types for verifying images.
type (
	Verified      = trustpolicy.Verified
	VerifyRequest = trustpolicy.VerifyRequest
	Checked       = trustpolicy.Checked
	CheckedAll    = trustpolicy.CheckedAll
	HashedImage   = trustpolicy.Image
	ImageReader   = trustpolicy.Reader
)

// Verify verifies a known release, or an image in any source that Publish accepts. It hashes all local content. A
// rejection is reported in the result, not as an error.
func (x *Exchange) Verify(ctx context.Context, text string, report func(Progress)) (Verified, error) {
	return x.services().Verifier.VerifyImage(ctx, VerifyRequest{Target: text}, report)
}

// VerifyImage is like Verify, with options.
func (x *Exchange) VerifyImage(ctx context.Context, req VerifyRequest, report func(Progress)) (Verified, error) {
	return x.services().Verifier.VerifyImage(ctx, req, report)
}

// VerifyAll reports for each image in the Docker Engine whether it may be used.
func (x *Exchange) VerifyAll(ctx context.Context, report func(Progress)) (CheckedAll, error) {
	return x.services().Verifier.VerifyAll(ctx, report)
}
