package archive

import (
	"context"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// CheckProof is authorlog.CheckSignatures for an image that was hashed in an archive or layout. The names under which
// the image would load select the rules. It returns ErrOtherImage if the proof does not cover the image.
func CheckProof(
	ctx context.Context, img transport.Passed, proof []byte, by authorlog.Checking,
) (authorlog.CheckedSignatures, error) {
	return trustpolicy.VerifyOffline(ctx, trustpolicy.ImageOf(img), proof, by)
}
