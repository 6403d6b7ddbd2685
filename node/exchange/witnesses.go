package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// Witnesses and their responses.
type (
	Cosigned        = authorlog.Cosigned
	CosignedRequest = authorlog.CosignedRequest
	PolicyGroup     = authorlog.PolicyGroup
	PolicyRequest   = authorlog.PolicyRequest
	PolicyStatus    = authorlog.PolicyStatus
	PolicyWitness   = authorlog.PolicyWitness
	Sighted         = authorlog.Sighted
	SightingWitness = authorlog.SightingWitness
	WitnessStatus   = authorlog.WitnessStatus
)

// Witnesses and their responses.
const (
	AnswerCosigned = authorlog.AnswerCosigned
	AnswerNone     = authorlog.AnswerNone
	AnswerRefused  = authorlog.AnswerRefused
	PeerScheme     = authorlog.PeerScheme
)

// Contradicted freezes the log of an author of whom this node, as a witness, was
// shown another checkpoint than the one it cosigned.
func (x *Exchange) Contradicted(ctx context.Context, origin string, theirs []byte) {
	x.services().Witnesses.OnContradiction(ctx, origin, theirs)
}

// ExplainPolicy reads a policy and, if that is wanted, asks its witnesses to
// cosign the newest checkpoint of this author's log.
func (x *Exchange) ExplainPolicy(ctx context.Context, req PolicyRequest) (PolicyStatus, error) {
	return x.services().Witnesses.ExplainPolicy(ctx, req)
}

// Sighting returns what witnesses have seen of a release, or of a log if text names an author.
func (x *Exchange) Sighting(ctx context.Context, text string) (Sighted, error) {
	return x.services().Witnesses.Observe(ctx, text)
}

// WitnessStatus returns what others need to use this node as a witness, and what it has cosigned.
func (x *Exchange) WitnessStatus(ctx context.Context, req CosignedRequest) (WitnessStatus, error) {
	return x.services().Witnesses.WitnessStatus(ctx, req)
}
