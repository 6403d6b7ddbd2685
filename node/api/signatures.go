package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// ProofSignatures is the kind of a proof of who signed an image.
const ProofSignatures = authorlog.ProofSignatures

// MaxSignaturesFile bounds a file with such a proof in bytes.
const MaxSignaturesFile = authorlog.MaxSignaturesFile

// What a proof of signatures proves, and by what it is judged.
type (
	Checking          = authorlog.Checking
	CheckedSignatures = authorlog.CheckedSignatures
	CheckedSignature  = authorlog.CheckedSignature
	CheckedRule       = authorlog.CheckedRule
	CheckedWitness    = authorlog.CheckedWitness
)

// CheckSignatures tells who signed an image, by a proof, and what the user's rules say. It
// asks no node.
func CheckSignatures(proof []byte, by Checking) (CheckedSignatures, error) {
	return authorlog.CheckSignatures(proof, by)
}

// signaturesProver is a Backend that proves who signed an image.
type signaturesProver interface {
	ProveSignatures(ctx context.Context, target string) (LedgerProof, error)
}

// ProveSignatures proves to strangers who signed an image, in a format: "dockchain", or
// "sigstore" for bundles, one a line.
func (c *Client) ProveSignatures(ctx context.Context, target, format string) (LedgerProof, error) {
	var res LedgerProof
	q := url.Values{"ref": {target}, "format": {format}, "signatures": {"true"}}
	err := c.call(ctx, http.MethodGet, "ledger/prove?"+q.Encode(), nil, &res)
	return res, err
}

// ProofType is the media type of a proof of signatures beside an image, and its artifact type.
const ProofType = authorlog.ProofType

// AttachedProof is a proof that is stored beside its image.
type AttachedProof struct {
	Ref     string `json:"ref"`     // of the image
	Subject string `json:"subject"` // digest of the image
	Digest  string `json:"digest"`  // of the manifest that refers to it
	Size    int    `json:"size"`    // of the proof, in bytes
}

type attachRequest struct {
	Ref string `json:"ref"`
}

// attacher is a Shelf that takes documents beside images of this node's author.
type attacher interface {
	Attach(ctx context.Context, name string, subject image.Descriptor, artifactType string, content []byte) (digest.Digest, error)
}

func (s *server) attachProof(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, func(ctx context.Context, req attachRequest) (out AttachedProof, err error) {
		prover, _ := s.backend.(signaturesProver)
		shelf, ok := s.Shelf.(attacher)
		if prover == nil || !ok {
			return out, fmt.Errorf("%w: there is no registry to put it into", ErrNotFound)
		}
		p, err := prover.ProveSignatures(ctx, req.Ref)
		if err != nil {
			return out, err
		}
		subject, err := authorlog.ProvedImage(p)
		if err != nil {
			return out, err
		}
		name, _, _ := strings.Cut(p.Ref, ":")
		d, err := shelf.Attach(ctx, name, subject, ProofType, []byte(p.Proof))
		return AttachedProof{p.Ref, subject.Digest.String(), d.String(), len(p.Proof)}, err
	})
}

// AttachProof proves who signed an image of this node's author, and puts the proof beside it.
func (c *Client) AttachProof(ctx context.Context, ref string) (AttachedProof, error) {
	var res AttachedProof
	err := c.call(ctx, http.MethodPost, "ledger/attach", attachRequest{ref}, &res)
	return res, err
}
