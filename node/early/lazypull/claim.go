package lazypull

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxClaimBytes limits the size of a signed claim.
const maxClaimBytes = 4096

// A claim is a member's statement about the tar of a layer. It can be verified against the complete layer.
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
	if c.Size <= 0 {
		return errors.New("it describes no tar")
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
		return c, "", fmt.Errorf("%w: the claim has a wrong signature", api.ErrMalformed)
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

func claimAbout(blob digest.Digest, t *seed.Tar) claim {
	return claim{
		Blob:   blob,
		DiffID: t.Digest,
		Size:   t.Size,
		Index:  digest.FromBytes(t.Index),
		Pieces: metainfo.InfohashOf(t.Info).String(),
	}
}

// describe copies c into l. If c contradicts the image, it returns false and changes nothing.
func (l *layer) describe(c claim) bool {
	size, isPlain := blobSizeOf(l.Mount), c.Blob == c.DiffID
	if c.Blob != blobOf(l.Mount) || c.DiffID != l.diffID || c.Size > seed.MaxTarSize(size) || (isPlain && c.Size != size) {
		return false
	}
	if !isPlain {
		l.Packed, l.PackedSize = c.Blob.String(), size
	}
	l.Digest, l.Size, l.Index, l.Pieces = c.DiffID.String(), c.Size, c.Index.String(), c.Pieces
	return true
}

// applyClaim checks member's signed claim against the image, and copies it into l.
func (l *layer) applyClaim(signed []byte, member peer.ID) error {
	if c, signer, err := decodeClaim(signed); err != nil || signer != member || !l.describe(c) {
		return fmt.Errorf("the claim of member %s does not match the image", member)
	}
	l.Claim = signed
	return nil
}

// describeLocal fills in l from this node's own copy of its blob, which it may have to index first. The caller checks
// that the client may read that blob.
func (s *Starter) describeLocal(ctx context.Context, l *layer) error {
	t, err := s.tarOf(ctx, blobOf(l.Mount))
	if err == nil && !l.describe(claimAbout(blobOf(l.Mount), t)) {
		err = errors.New("a stored layer does not match the image's config")
	}
	return err
}

// anyFormat is the PIECE of opClaim. It says that the sender understands all formats of layers, and a refusal.
const anyFormat = 1

// A refusal is why a member makes no claim about a layer that it has. It is sent as a payload of one byte.
type refusal byte

const (
	errStillIndexing refusal = iota + 1
	errUnmountable
	errNoSpaceForCopy
	errSiteOff
	errIndexFailed
)

func (r refusal) Error() string {
	switch r {
	case errStillIndexing:
		return "the member that has it is still indexing it"
	case errUnmountable:
		return "it cannot be mounted"
	case errNoSpaceForCopy:
		return "the member that has it has no space for its index or seekable copy"
	case errSiteOff:
		return "storage.early_site is off on the member that has it"
	}
	return "the member that has it cannot index it"
}

// requestClaim returns the request whose response receiveClaim reads.
func requestClaim(blob digest.Digest) request {
	return request{kind: opClaim, digest: blob, piece: anyFormat}
}

// receiveClaim returns a signed claim. The stream stays usable only after errNotAvailable or a refusal.
func (c *stream) receiveClaim() ([]byte, error) {
	signed, err := c.receive(maxClaimBytes)
	if err == nil && len(signed) == 1 {
		return nil, refusal(signed[0])
	}
	return signed, err
}
