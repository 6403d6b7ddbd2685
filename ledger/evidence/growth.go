package evidence

import (
	"context"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// FromGrowth builds a fork proof from the local log and a longer history, theirs. growth is a consistency proof that
// theirs had the root prefix at the local log's size. FromGrowth returns ErrNoFork if theirs extends the local log.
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

// Between builds a fork proof from two proved entries. growth is a consistency proof that the longer log had the root
// prefix at the shorter log's size. It is empty if the sizes are equal.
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
