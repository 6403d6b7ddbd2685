package node

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/timestamps"
)

// DatesConfig says who is asked for dates, and whose count. Its fields say their defaults.
type DatesConfig = timestamps.Config

// ProveRelease adds the dates of the release.
func (b backend) ProveRelease(ctx context.Context, target string) (authorlog.LedgerProof, error) {
	return b.withDates(ctx, target, b.node.services.Reader.ProveRelease)
}

// ProveSignatures adds those of all signers.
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
