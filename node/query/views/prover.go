package views

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upstream"
)

// ProverDeps are the dependencies of a [Prover].
type ProverDeps struct {
	Catalog  *authorlog.Catalog
	Reader   *authorlog.Reader
	Puller   *mirror.Puller
	Approver *trustpolicy.Approver
}

// A Prover builds proofs of who signed an image, which can be verified without a node.
type Prover struct {
	deps ProverDeps
}

// NewProver returns a Prover.
func NewProver(deps ProverDeps) *Prover { return &Prover{deps} }

// ProveSignatures returns a proof of all known signatures of the image that text names, and of its release if it has
// one. An image of another registry must be named by digest, or by a tag that was pulled through this node.
func (p *Prover) ProveSignatures(ctx context.Context, text string) (api.LedgerProof, error) {
	if p.deps.Puller.IsThirdParty(text) {
		return p.proveThirdParty(ctx, text)
	}
	proof, err := p.deps.Reader.ProveRelease(ctx, text) // it fails if a proof would hide a revocation
	if err != nil {
		return proof, err
	}
	at := store.EntryAt{Author: ledger.AuthorID(proof.Author), Index: proof.Entry}
	e, _, err := p.deps.Catalog.EntryAt(at)
	if err != nil {
		return proof, err
	}
	signs, err := ledger.SignatureOf(e)
	if err != nil {
		return proof, err
	}
	return p.addSignatures(ctx, proof, signs.Repository, signs.Digest, &at)
}

func (p *Prover) proveThirdParty(ctx context.Context, text string) (api.LedgerProof, error) {
	ref, err := upstream.ParseRef(text)
	if err != nil {
		return api.LedgerProof{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	d := ref.Digest
	if d == "" {
		last, ok := p.deps.Puller.CachedTag(ref)
		if !ok {
			return api.LedgerProof{}, fmt.Errorf("%w: this node does not know yet which image %s is: "+
				"pull it through this node, or name its digest: %s@sha256:…", api.ErrNotFound, ref, ref.Repository())
		}
		d = last.Root.Digest
	}
	proof := api.LedgerProof{Ref: ref.Repository() + "@" + d.String()}
	return p.addSignatures(ctx, proof, ref.Repository(), d, nil)
}

func (p *Prover) addSignatures(
	ctx context.Context, proof api.LedgerProof, repository string, d digest.Digest, release *store.EntryAt,
) (api.LedgerProof, error) {
	signed, err := p.deps.Approver.ProveSigned(ctx, repository, d, release)
	if err != nil {
		return proof, err
	}
	if _, err := signed.Verify(); err != nil {
		return proof, err
	}
	proof.Kind, proof.Proof = api.ProofSignatures, string(signed.Encode())
	return proof, nil
}
