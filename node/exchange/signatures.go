package exchange

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
)

// ProofSignatures is the kind of a proof of who signed an image.
const ProofSignatures = authorlog.ProofSignatures

// MaxSignaturesFile bounds a file with such a proof in bytes.
const MaxSignaturesFile = authorlog.MaxSignaturesFile

// ProofType is the media type of such a proof beside an image, and its artifact type.
const ProofType = authorlog.ProofType

// What a proof of signatures proves.
type (
	Checking          = authorlog.Checking
	CheckedSignatures = authorlog.CheckedSignatures
	CheckedSignature  = authorlog.CheckedSignature
	CheckedRule       = authorlog.CheckedRule
	CheckedWitness    = authorlog.CheckedWitness
)

// CheckSignatures verifies what ProveSignatures made, and asks the user's rules, without any
// store and without the network; see [authorlog.CheckSignatures].
func CheckSignatures(proof []byte, by Checking) (CheckedSignatures, error) {
	return authorlog.CheckSignatures(proof, by)
}

// ProveSignatures proves to strangers who signed an image: its release, where it has one, and
// all signatures that are known here. Of another registry it is a digest, or a tag that was
// pulled here.
func (x *Exchange) ProveSignatures(ctx context.Context, text string) (LedgerProof, error) {
	if x.services().Puller.IsThirdParty(text) {
		return x.proveOutside(ctx, text)
	}
	p, err := x.services().Reader.ProveRelease(ctx, text)
	if err != nil {
		return p, err
	}
	at := store.EntryAt{Author: ledger.AuthorID(p.Author), Index: p.Entry}
	e, _, err := x.services().Catalog.EntryAt(at)
	if err != nil {
		return p, err
	}
	signs, err := ledger.SignatureOf(e)
	if err != nil {
		return p, err
	}
	return x.proveSignatures(ctx, p, signs.Repository, signs.Digest, &at)
}

func (x *Exchange) proveOutside(ctx context.Context, text string) (LedgerProof, error) {
	ref, err := upstream.ParseRef(text)
	if err != nil {
		return LedgerProof{}, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	d := ref.Digest
	if d == "" {
		last, ok := x.services().Puller.CachedTag(ref)
		if !ok {
			return LedgerProof{}, fmt.Errorf("%w: this node does not know yet which image %s is: pull it through this node, or name its digest: %s@sha256:…", errdefs.ErrNotFound, ref, ref.Repository())
		}
		d = last.Root.Digest
	}
	p := LedgerProof{Ref: ref.Repository() + "@" + d.String()}
	return x.proveSignatures(ctx, p, ref.Repository(), d, nil)
}

func (x *Exchange) proveSignatures(ctx context.Context, p LedgerProof, repository string, d digest.Digest, release *store.EntryAt) (LedgerProof, error) {
	signed, err := x.services().Approver.ProveSigned(ctx, repository, d, release)
	if err != nil {
		return p, err
	}
	if _, err := signed.Verify(); err != nil {
		return p, err
	}
	p.Kind, p.Proof = ProofSignatures, string(signed.Encode())
	return p, nil
}

// ProvedImage is the image whose release a proof of signatures has.
func ProvedImage(p LedgerProof) (image.Descriptor, error) { return authorlog.ProvedImage(p) }
