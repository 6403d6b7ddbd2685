package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Types that describe witnesses, which cosign authors' logs, and their responses.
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

// Outcomes of a cosigning request, and the URL scheme of witnesses that are peers.
const (
	AnswerCosigned = authorlog.AnswerCosigned
	AnswerNone     = authorlog.AnswerNone
	AnswerRefused  = authorlog.AnswerRefused
	PeerScheme     = authorlog.PeerScheme
)

// Contradicted handles theirs, a signed checkpoint of the log named origin that conflicts with one that this node
// cosigned as a witness. It freezes the author's log as forked.
//
// Deprecated: Nothing replaces it. A node from package node handles the conflicts that its witness finds by itself.
func (x *Exchange) Contradicted(ctx context.Context, origin string, theirs []byte) {
	x.services().Witnesses.OnContradiction(ctx, origin, theirs)
}

// ExplainPolicy parses and describes a witness policy. If req asks for it, it also requests the witnesses'
// cosignatures on the latest checkpoint of this author's log.
func (x *Exchange) ExplainPolicy(ctx context.Context, req PolicyRequest) (PolicyStatus, error) {
	return x.services().Witnesses.ExplainPolicy(ctx, req)
}

// Sighting reports what the witnesses have cosigned of an author's log. text names either the author or one of the
// author's releases.
func (x *Exchange) Sighting(ctx context.Context, text string) (Sighted, error) {
	return x.services().Witnesses.Observe(ctx, text)
}

// WitnessStatus returns what others need to use this node as a witness, and what it has cosigned.
func (x *Exchange) WitnessStatus(ctx context.Context, req CosignedRequest) (WitnessStatus, error) {
	return x.services().Witnesses.WitnessStatus(ctx, req)
}
