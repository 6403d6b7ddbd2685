package authorlog

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"
)

// ValidateEvidence is the gossip validator for evidence against authors. Only useless evidence counts against the
// sender's rate limit, so valid proofs never crowd each other out. A peer over the limit is ignored for a while; the
// next log reconciliation fetches any evidence that was missed.
func (forks *Forks) ValidateEvidence(ctx context.Context, from peer.ID, data []byte) Judgement {
	if err := QuotaRefusal(forks.deps.Quotas.State.Accuse(from.String())); err != nil {
		forks.log.Debug("evidence dropped by the rate limit", "peer", from, "err", err)
		return Ignore
	}
	judgement, known := forks.verifyEvidence(ctx, from, data)
	if judgement == Accept || known {
		forks.deps.Quotas.State.Proven(from.String())
	}
	return judgement
}
