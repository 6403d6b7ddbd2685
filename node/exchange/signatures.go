package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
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

// ProveSignatures returns a proof of an image's release, if it has one, and of all its known signatures. An image of
// another registry must be named by digest, or by a tag that was pulled through this node.
func (x *Exchange) ProveSignatures(ctx context.Context, text string) (LedgerProof, error) {
	return x.services().Prover.ProveSignatures(ctx, text)
}

// ProvedImage is the image whose release a proof of signatures has.
func ProvedImage(p LedgerProof) (image.Descriptor, error) { return authorlog.ProvedImage(p) }
