package forward

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// A batch has no more than so many entries, and ends with the one that reaches so many bytes.
const (
	maxEntries = 256
	maxBytes   = 256 << 10
)

// batch is what is sent at one time, encoded entry by entry.
type batch struct {
	entries []json.RawMessage
	count   int64 // entries of the journal in it; gaps are none
	after   cursor
}

// errStopIteration ends the reading of the journal.
var errStopIteration = errors.New("enough is read")

// nextBatch reads what an endpoint gets next. It is empty when the endpoint has all.
func (s *Service) nextBatch(ctx context.Context, ep *endpoint) (batch, error) {
	at := ep.cursor()
	number, size := s.cfg.Journal.Number(), s.cfg.Journal.Size()
	if number == 0 {
		return batch{after: at}, nil
	}
	if number != at.Journal { // a restored host has another one, whose first entry names the former
		at = cursor{Journal: number}
	}
	b, bytes := batch{after: at}, 0
	add := func(id string, e runs.Event) error {
		raw, err := json.Marshal(ep.format.entry(id, e))
		if err != nil {
			return err
		}
		b.entries, bytes = append(b.entries, raw), bytes+len(raw)
		return nil
	}
	if at.Lost > 0 {
		err := add(at.gapID(at.firstUnsent(), at.Next), gapOf(s.cfg.Now(), fmt.Sprintf("entries %d to %d of the journal were sent, but are no longer in it: somebody cut off its end", at.firstUnsent(), at.Next-1)))
		b.after = cursor{Journal: number, Next: at.firstUnsent(), Cuts: at.Cuts + 1}
		return b, err
	}
	missing := func(to uint64, when time.Time) error { // entries up to before a number
		if b.after.Next == to {
			return nil
		}
		id := b.after.gapID(b.after.Next, to)
		why := fmt.Sprintf("entries %d to %d of the journal were removed or changed before they could be sent", b.after.Next, to-1)
		b.after.Next = to
		return add(id, gapOf(when, why))
	}
	err := s.cfg.Journal.Read(ctx, at.Next, func(n uint64, e runs.Event) error {
		if err := missing(n, e.At); err != nil {
			return err
		}
		if len(b.entries) >= ep.format.batchLimit(ep.batchSize) || bytes >= maxBytes {
			return errStopIteration
		}
		if err := add(b.after.id(n), e); err != nil {
			return err
		}
		b.after.Next = n + 1
		b.count++
		return nil
	})
	if errors.Is(err, errStopIteration) {
		return b, nil
	}
	if err == nil && b.after.Next < size {
		err = missing(size, s.cfg.Now())
	}
	return b, err
}

func gapOf(at time.Time, why string) runs.Event {
	return runs.Event{At: at.UTC(), Kind: runs.Watch, Action: runs.Gap, Why: why}
}

// id is that of an entry, the same whenever it is sent.
func (p cursor) id(n uint64) string { return fmt.Sprintf("%d/%d%s", p.Journal, n, p.cutSuffix()) }

// gapID is the id of what stands for entries up to before a number.
func (p cursor) gapID(from, to uint64) string {
	return fmt.Sprintf("%d/%d-%d%s", p.Journal, from, to-1, p.cutSuffix())
}

// cutSuffix tells entries from others of the same number, which were cut off.
func (p cursor) cutSuffix() string {
	if p.Cuts == 0 {
		return ""
	}
	return fmt.Sprintf("/%d", p.Cuts+1)
}
