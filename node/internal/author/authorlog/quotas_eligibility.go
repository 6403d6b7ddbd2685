package authorlog

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
)

// IsEligible reports whether this node would store the log of p's author if it had space. That takes proof of work, a
// vouch or the user's trust.
func (q *Quotas) IsEligible(ctx context.Context, p *ledger.Proved) bool {
	a, err := q.quotaOf(ctx, p.Author(), p.Inception)
	return err == nil && (a.Exempt || q.State.Allowance(a) != quota.Room{})
}
