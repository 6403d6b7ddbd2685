package evidence

import (
	"context"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// FromGrowth builds a proof that the local log conflicts with theirs, which comes from a longer version of the same
// log. prefix is the Merkle root that the longer version had at the local log's size, and growth is the consistency
// proof for that root. It returns ErrNoFork if theirs merely extends the local log.
func FromGrowth(ctx context.Context, l Log, theirs *ledger.Proved, prefix tlog.Hash, growth []tlog.Hash) (*Proof, error) {
	head, err := l.Head(theirs.Author())
	if err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	ours, err := l.Prove(ctx, head.Author, head.Size-1)
	if err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	return Between(ours, theirs, prefix, growth)
}

// Between builds a proof that shorter and longer come from conflicting versions of one log. prefix is the Merkle root
// that the longer version had at the shorter one's size, and growth is the consistency proof for that root. growth is
// empty if the sizes are equal.
func Between(shorter, longer *ledger.Proved, prefix tlog.Hash, growth []tlog.Hash) (*Proof, error) {
	p := &Proof{Proved: shorter, Other: longer, Growth: growth}
	if len(growth) > 0 {
		p.Prefix = prefix
	}
	if _, err := p.Verify(); err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	return p, nil
}
