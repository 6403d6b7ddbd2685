package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/trustpolicy"
)

// Image verification.
type (
	Verified      = trustpolicy.Verified
	VerifyRequest = trustpolicy.VerifyRequest
	Checked       = trustpolicy.Checked
	CheckedAll    = trustpolicy.CheckedAll
	HashedImage   = trustpolicy.Image
	ImageReader   = trustpolicy.Reader
)

// Verify asks for the verdict on a release that this node knows, or on an image as publish
// takes it. Every byte that is here is hashed. A verdict against it is an answer, not an
// error.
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
