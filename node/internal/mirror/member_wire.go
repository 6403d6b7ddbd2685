package mirror

import (
	"crypto/sha256"
	"fmt"
	"unicode/utf8"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
)

// proofRequest shows that the asker is a member. Site is the name of the site, "" where the
// one who is asked is not to learn it.
type proofRequest struct {
	Proof []byte `json:"proof"`
	Site  string `json:"site"`
}

// proofResponse has the proof of who was asked, if it found that of the asker good; else
// nothing, as from nodes that are of no site.
type proofResponse struct {
	Proof []byte `json:"proof"`
}

// MaxProofResponse bounds such an answer, in bytes.
const MaxProofResponse = 128

func decodeProofRequest(b []byte) (q proofRequest, err error) {
	if err := peers.DecodeStrict(b, &q); err != nil {
		return q, err
	}
	if len(q.Proof) != sha256.Size || utf8.RuneCountInString(q.Site) > maxName {
		return q, fmt.Errorf("%w: no proof of a site", errdefs.ErrMalformed)
	}
	return q, nil
}

func decodeProofResponse(b []byte) (a proofResponse, err error) {
	if err := peers.DecodeStrict(b, &a); err != nil {
		return a, err
	}
	if len(a.Proof) != 0 && len(a.Proof) != sha256.Size {
		return a, fmt.Errorf("%w: no proof of a site", errdefs.ErrMalformed)
	}
	return a, nil
}
