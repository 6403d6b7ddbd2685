package lazypull

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxClaimBytes limits the size of a signed claim.
const maxClaimBytes = 4096

// A claim is a member's statement about the tar inside a gzip layer. It can be verified against the complete layer.
type claim struct {
	Blob   digest.Digest `json:"blob"`
	DiffID digest.Digest `json:"diff_id"`
	Size   int64         `json:"size"`   // of the tar
	Index  digest.Digest `json:"index"`  // digest of the file index
	Pieces string        `json:"pieces"` // infohash of the tar's info dictionary
}

// claimContext precedes a claim in the signed message, so that the signature is valid for nothing else.
const claimContext = "dockchain layer claim 1\n"

type signedClaim struct {
	Claim     json.RawMessage `json:"claim"`
	Signer    peer.ID         `json:"signer"`
	Signature []byte          `json:"signature"` // of claimContext and Claim, by the peer key
}

func (c claim) validate() error {
	if c.Size <= 0 || c.Blob == c.DiffID {
		return errors.New("it describes no gzip file")
	}
	_, err := metainfo.ParseInfohash(c.Pieces)
	return errors.Join(err, image.CheckDigest(c.Blob), image.CheckDigest(c.DiffID), image.CheckDigest(c.Index))
}

func (c claim) sign(key crypto.PrivKey) (_ []byte, err error) {
	signed := signedClaim{Claim: peers.Encode(c)}
	if signed.Signer, err = peer.IDFromPrivateKey(key); err != nil {
		return nil, err
	}
	signed.Signature, err = key.Sign(append([]byte(claimContext), signed.Claim...))
	return peers.Encode(signed), err
}

// decodeClaim parses a signed claim, and verifies the signature.
func decodeClaim(b []byte) (c claim, signer peer.ID, err error) {
	var signed signedClaim
	if err := peers.DecodeStrict(b, &signed); err != nil {
		return c, "", err
	}
	key, err := signed.Signer.ExtractPublicKey()
	if err != nil {
		return c, "", err
	}
	if ok, err := key.Verify(append([]byte(claimContext), signed.Claim...), signed.Signature); !ok || err != nil {
		return c, "", fmt.Errorf("%w: the claim has a wrong signature", errdefs.ErrMalformed)
	}
	if err := peers.DecodeStrict(signed.Claim, &c); err != nil {
		return c, "", err
	}
	return c, signed.Signer, c.validate()
}

// claimant returns the member on whose word l is mounted, or "" if there is none.
func (l *layer) claimant() peer.ID {
	_, signer, _ := decodeClaim(l.Claim) // layers of released images have no claim
	return signer
}
