package transfers

import (
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// FailDamaged marks the pulls whose clients were sent the damaged blob d since the given time as failed.
func (p *PullList) FailDamaged(d digest.Digest, since time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, o := range p.list {
		if end, ok := o.progress.readEnds[d]; !ok || (!end.IsZero() && end.Before(since)) {
			continue
		}
		o.Failed, o.State = true, api.PullFailed
		o.Why = fmt.Sprintf("%.19s was damaged on this disk; pull again", d)
		o.Cause = api.PullCause{Kind: CauseDamaged, Text: o.Why}
		p.dirty[o.ID] = true
	}
}
