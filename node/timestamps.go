package node

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/timestamps"
)

// DatesConfig selects the timestamp services to use and to trust.
type DatesConfig = timestamps.Config

// ProveRelease returns a proof that the release named by target is in its author's log, with its timestamps.
func (b backend) ProveRelease(ctx context.Context, target string) (authorlog.LedgerProof, error) {
	b.node.services.Syncer.RequireImage(ctx, target)
	return b.withDates(ctx, target, b.node.services.Reader.ProveRelease)
}

// ProveSignatures returns a proof that the signatures of the image target are in their signers' logs, with the
// timestamps of all signers.
func (b backend) ProveSignatures(ctx context.Context, target string) (authorlog.LedgerProof, error) {
	return b.withDates(ctx, target, b.node.services.Prover.ProveSignatures)
}

func (b backend) withDates(
	ctx context.Context, target string, prove func(context.Context, string) (authorlog.LedgerProof, error),
) (authorlog.LedgerProof, error) {
	p, err := prove(ctx, target)
	if err == nil {
		b.node.services.Dates.AddTo(ctx, &p)
	}
	return p, err
}
