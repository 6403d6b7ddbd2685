package authorlog

import (
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/image"
)

// ProofType is the media type and artifact type of a signature proof that is attached to an image as a referrer.
const ProofType = "application/vnd.dockchain.proof.v1+json"

// ProvedImage verifies a signature proof and returns the descriptor of the image released in it.
func ProvedImage(p LedgerProof) (image.Descriptor, error) {
	signed, err := ledger.DecodeSigned([]byte(p.Proof))
	if err != nil {
		return image.Descriptor{}, err
	}
	all, err := signed.Verify()
	if err != nil {
		return image.Descriptor{}, err
	}
	r := all[0].Entry.Release
	if r == nil {
		return image.Descriptor{}, fmt.Errorf("%w: %s is in another registry, so the proof beside it has to be stored there", errdefs.ErrNotYours, p.Ref)
	}
	return image.Descriptor{MediaType: r.Image.MediaType, Digest: r.Image.Digest, Size: r.Image.Size}, nil
}
