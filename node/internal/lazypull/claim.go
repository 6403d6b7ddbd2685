package lazypull

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/record"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxClaimBytes limits the size of a signed claim.
const maxClaimBytes = 4096

// A claim is a member's statement about the tar inside a gzip layer. It travels as JSON in a libp2p signed envelope
// (libp2p RFC 0002), so anyone who has the layer can prove it false.
type claim struct {
	Blob   digest.Digest `json:"blob"`
	DiffID digest.Digest `json:"diff_id"`
	Size   int64         `json:"size"`   // of the tar
	Index  digest.Digest `json:"index"`  // digest of the file index
	Pieces string        `json:"pieces"` // infohash of the tar's info dictionary
}

func (*claim) Domain() string                   { return "dockchain-layer-claim" }
func (*claim) Codec() []byte                    { return []byte("/dockchain/layer-claim/1") }
func (c *claim) MarshalRecord() ([]byte, error) { return json.Marshal(c) }

func (c *claim) UnmarshalRecord(b []byte) error {
	if err := json.Unmarshal(b, c); err != nil {
		return err
	}
	if c.Size <= 0 || c.Blob == c.DiffID {
		return errors.New("it describes no gzip file")
	}
	_, err := metainfo.ParseInfohash(c.Pieces)
	return errors.Join(err, image.CheckDigest(c.Blob), image.CheckDigest(c.DiffID), image.CheckDigest(c.Index))
}

func (c *claim) sign(key crypto.PrivKey) ([]byte, error) {
	envelope, err := record.Seal(c, key)
	if err != nil {
		return nil, err
	}
	return envelope.Marshal()
}

// decodeClaim verifies the signature of a claim.
func decodeClaim(b []byte) (c claim, signer peer.ID, err error) {
	envelope, err := record.ConsumeTypedEnvelope(b, &c)
	if err != nil {
		return c, "", fmt.Errorf("%w: claim: %w", errdefs.ErrMalformed, err)
	}
	signer, err = peer.IDFromPublicKey(envelope.PublicKey)
	return c, signer, err
}

// claimant returns the member on whose word l is mounted, or "" if there is none.
func (l *layer) claimant() peer.ID {
	_, signer, _ := decodeClaim(l.Claim) // layers of released images have no claim
	return signer
}
