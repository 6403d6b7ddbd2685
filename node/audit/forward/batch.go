package forward

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Limits on the journal entries sent in one HTTP request. The entry that reaches maxBytes is still included.
const (
	maxEntries = 256
	maxBytes   = 256 << 10
)

// batch holds the encoded entries of one request.
type batch struct {
	entries []json.RawMessage
	count   int64 // number of journal entries in the batch, not counting notices about missing entries
	after   cursor
}

// errStopIteration stops Journal.Read early.
var errStopIteration = errors.New("enough is read")

// nextBatch reads the next entries to send to ep. The batch is empty if ep is up to date.
func (s *Service) nextBatch(ctx context.Context, ep *endpoint) (batch, error) {
	at := ep.cursor()
	number, size := s.cfg.Journal.Number(), s.cfg.Journal.Size()
	if number == 0 {
		return batch{after: at}, nil
	}
	if number != at.Journal { // a restore starts a new journal, whose first entry names the old one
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
		err := add(at.gapID(at.firstUnsent(), at.Next), gapOf(s.cfg.Now(), fmt.Sprintf(
			"entries %d to %d of the journal were sent, but are no longer in it: somebody cut off its end",
			at.firstUnsent(), at.Next-1)))
		b.after = cursor{Journal: number, Next: at.firstUnsent(), Cuts: at.Cuts + 1}
		return b, err
	}
	missing := func(to uint64, when time.Time) error { // adds a gap notice for missing entries below to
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
		if daylist.Has(&e) {
			b.after.Next = n + 1
			return nil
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

// id returns the event ID of entry n, which stays the same across retries.
func (p cursor) id(n uint64) string { return fmt.Sprintf("%d/%d%s", p.Journal, n, p.cutSuffix()) }

// gapID returns the ID of the event that tells an endpoint that the journal entries [from, to) are missing.
func (p cursor) gapID(from, to uint64) string {
	return fmt.Sprintf("%d/%d-%d%s", p.Journal, from, to-1, p.cutSuffix())
}

// cutSuffix returns a suffix for event IDs, such as "/2", if the journal has ever lost already sent entries from its
// end, and otherwise "". New entries reuse the lost entries' numbers, so the suffix keeps their IDs unique.
func (p cursor) cutSuffix() string {
	if p.Cuts == 0 {
		return ""
	}
	return fmt.Sprintf("/%d", p.Cuts+1)
}
