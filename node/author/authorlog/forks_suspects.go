package authorlog

import (
	"bytes"
	"context"
	"errors"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
)

// DHT records are validated while a lookup waits. Records that conflict with the local log or with each other are
// therefore examined, and the evidence gossiped, in the background.

// maxSuspects limits the DHT records that wait to be checked for a fork in their author's log. A dropped record turns
// up again in the next lookup.
const maxSuspects = 64

// suspect is a DHT record that may conflict with the local log or with another record.
type suspect struct {
	record *ledger.Proved
	other  *ledger.Proved // the second conflicting record; nil if the conflict is with the local log
}

// CheckRecord verifies a DHT record and checks it against the author's local log. A record that is ahead of the local
// log is accepted.
func (forks *Forks) CheckRecord(p *ledger.Proved) (*ledger.Entry, error) {
	e, err := forks.deps.Ledger.Check(p)
	var behind *ledger.Behind
	if errors.As(err, &behind) {
		return e, nil
	}
	if errors.Is(err, ledger.ErrFork) {
		forks.enqueueSuspect(suspect{record: p})
	}
	return e, err
}

// CompareRecords queues two records of the same author for a fork check if their checkpoints differ.
func (forks *Forks) CompareRecords(a, b *ledger.Proved) {
	if a.Author() == b.Author() && !bytes.Equal(a.Checkpoint, b.Checkpoint) {
		forks.enqueueSuspect(suspect{a, b})
	}
}

func (forks *Forks) enqueueSuspect(s suspect) {
	select {
	case forks.suspects <- s:
	default:
	}
}

func (forks *Forks) convictSuspects(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case s := <-forks.suspects:
			forks.convictSuspect(ctx, s)
		}
	}
}

func (forks *Forks) convictSuspect(ctx context.Context, s suspect) {
	if s.other == nil {
		if _, err := forks.Check(ctx, s.record); err == nil {
			forks.log.Debug("record does not contradict the log any more", "author", s.record.Author())
		}
		return
	}
	proof, err := evidence.Between(s.record, s.other, tlog.Hash{}, nil)
	if err != nil {
		return // the records do not prove a fork
	}
	forks.Convict(ctx, s.record.Author(), func() (*evidence.Proof, error) { return proof, nil })
}
