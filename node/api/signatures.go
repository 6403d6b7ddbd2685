package api

import "context"

// ProofType is the media type and artifact type of a signature proof that is attached to an image as a referrer.
const ProofType = "application/vnd.dockchain.proof.v1+json"

// ProofSignatures is the proof kind of a [ledger.Signed], which proves who signed an image.
const ProofSignatures = "signatures"

// ProveSignatures returns a proof of who signed an image, which can be checked without a node. format is "dockchain",
// or "sigstore" for one bundle per line.
func (c *Client) ProveSignatures(ctx context.Context, target, format string) (LedgerProof, error) {
	return call(ctx, c, RouteProve, ProveParams{Ref: target, Format: format, Signatures: true})
}

// AttachedProof is a signature proof that is attached to its image as an OCI referrer.
type AttachedProof struct {
	Ref     string `json:"ref"`     // reference of the image
	Subject string `json:"subject"` // digest of the image
	Digest  string `json:"digest"`  // digest of the referrer's manifest
	Size    int    `json:"size"`    // size of the proof, in bytes
}

type AttachRequestBody struct {
	Ref string `json:"ref"`
}

// AttachProof creates a signature proof for an image of this node's author, and attaches it to the image as a
// referrer.
func (c *Client) AttachProof(ctx context.Context, ref string) (AttachedProof, error) {
	return call(ctx, c, RouteAttachProof, AttachParams{KeeperParams{Keeper: c.keeper}, AttachRequestBody{ref}})
}
