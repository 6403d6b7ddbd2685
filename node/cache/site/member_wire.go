package site

import (
	"crypto/sha256"
	"fmt"
	"unicode/utf8"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// proofRequest carries the sender's proof that it belongs to a site. Site is the site's name, or "" if the recipient
// must not learn it.
type proofRequest struct {
	Proof []byte `json:"proof"`
	Site  string `json:"site"`
}

// proofResponse carries the responder's proof that it belongs to a site. Proof is empty if the request's proof was
// invalid or the responder belongs to no site.
type proofResponse struct {
	Proof []byte `json:"proof"`
}

// MaxProofResponse is the maximum size, in bytes, of the response in which a peer proves that it knows a site's shared
// secret.
const MaxProofResponse = 128

func decodeProofRequest(b []byte) (q proofRequest, err error) {
	if err := peers.DecodeStrict(b, &q); err != nil {
		return q, err
	}
	if len(q.Proof) != sha256.Size || utf8.RuneCountInString(q.Site) > maxName {
		return q, fmt.Errorf("%w: invalid site membership proof", api.ErrMalformed)
	}
	return q, nil
}

func decodeProofResponse(b []byte) (a proofResponse, err error) {
	if err := peers.DecodeStrict(b, &a); err != nil {
		return a, err
	}
	if len(a.Proof) != 0 && len(a.Proof) != sha256.Size {
		return a, fmt.Errorf("%w: invalid site membership proof", api.ErrMalformed)
	}
	return a, nil
}
