package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
)

// ProofSignatures is the kind of a proof of who signed an image.
const ProofSignatures = authorlog.ProofSignatures

// MaxSignaturesFile is the maximum size of a signature proof file, in bytes.
const MaxSignaturesFile = authorlog.MaxSignaturesFile

// ProofType is the media type and artifact type of a signature proof that is attached to an image.
const ProofType = authorlog.ProofType

// The options and results of CheckSignatures.
type (
	Checking          = authorlog.Checking
	CheckedSignatures = authorlog.CheckedSignatures
	CheckedSignature  = authorlog.CheckedSignature
	CheckedRule       = authorlog.CheckedRule
	CheckedWitness    = authorlog.CheckedWitness
)

// CheckSignatures verifies a proof from ProveSignatures, and applies the user's trust rules to it. It needs no store
// and no network. See [authorlog.CheckSignatures].
func CheckSignatures(proof []byte, by Checking) (CheckedSignatures, error) {
	return authorlog.CheckSignatures(proof, by)
}

// ProveSignatures returns a proof of an image's release, if it has one, and of all its known signatures. An image of
// another registry must be named by digest, or by a tag that was pulled through this node.
func (x *Exchange) ProveSignatures(ctx context.Context, text string) (LedgerProof, error) {
	return x.services().Actions.Logs.ProveSignatures(ctx, text)
}

// ProvedImage returns the descriptor of the released image in a signature proof.
func ProvedImage(p LedgerProof) (image.Descriptor, error) { return authorlog.ProvedImage(p) }
