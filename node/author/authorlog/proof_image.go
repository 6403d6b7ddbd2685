package authorlog

import (
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// ProvedImage verifies a signature proof and returns the descriptor of the image released in it.
func ProvedImage(p api.LedgerProof) (image.Descriptor, error) {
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
		return image.Descriptor{}, fmt.Errorf("%w: %s is in another registry, so the proof beside it has to be stored there", api.ErrNotYours, p.Ref)
	}
	return image.Descriptor{MediaType: r.Image.MediaType, Digest: r.Image.Digest, Size: r.Image.Size}, nil
}
