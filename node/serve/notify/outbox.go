package notify

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
)

// outbox holds the counters of one endpoint's delivery queue.
type outbox struct {
	Pending int64  `json:"pending"`
	Low     uint64 `json:"low"` // no queued event has a lower sequence number; scans start here
	Dropped int64  `json:"dropped"`
	Dead    int64  `json:"dead"` // total number of dead letters
	Kept    int64  `json:"kept"` // dead letters still stored
}

// maxSent is the maximum size in bytes of an event sent to a webhook. A larger event is sent without the manifest's
// list of descriptors, and then always fits.
const maxSent = 32 << 10

// addToOutboxes queues a local registry event for each enabled endpoint that does not ignore it.
func (b *batch) addToOutboxes(e Event) error {
	refs := e.Target.References
	e.Target.References = nil
	plain, err := json.Marshal(e)
	if err != nil {
		return fmt.Errorf("writing an event: %w", err)
	}
	full := plain
	if e.Target.References = refs; len(refs) > 0 {
		if full, err = json.Marshal(e); err != nil {
			return fmt.Errorf("writing an event: %w", err)
		}
		if len(full) > maxSent {
			full = plain
		}
	}
	for _, ep := range b.s.endpoints {
		if ep.Disabled || slices.Contains(ep.IgnoredActions, e.Action) ||
			(e.Target.MediaType != "" && slices.Contains(ep.IgnoredMediaTypes, e.Target.MediaType)) {
			continue
		}
		body := plain
		if ep.References {
			body = full
		}
		if err := b.enqueue(ep.Name, body); err != nil {
			return err
		}
	}
	return nil
}

func (b *batch) enqueue(name string, body []byte) error {
	o, _, err := b.outboxes.get(b.tx, name)
	if err != nil {
		return err
	}
	seq := b.next()
	if o.Pending == 0 {
		o.Low = seq
	}
	o.Pending++
	b.size += len(body) + 256
	if err := b.tx.Set(outPrefix+repoSubkey(name, seqKey(seq)), body); err != nil {
		return fmt.Errorf("writing an event: %w", err)
	}
	for n := 0; o.Pending > int64(b.s.cfg.Outbox) && n < 2; n++ {
		if err := dropOldest(b.tx, name, o); err != nil {
			return err
		}
	}
	return nil
}

// dropOldest drops the oldest event in the named endpoint's outbox.
func dropOldest(tx kv.Txn, name string, o *outbox) error {
	for key := range tx.Each(outPrefix+repoSubkey(name, ""), seqKey(o.Low)) {
		o.Dropped++
		return o.remove(tx, name, key)
	}
	return tx.Err()
}

// remove deletes an event from the named endpoint's outbox, if it is still queued.
func (o *outbox) remove(tx kv.Txn, name, key string) error {
	full := outPrefix + repoSubkey(name, key)
	if _, err := tx.Get(full); errors.Is(err, kv.ErrNotFound) {
		return nil // already dropped because the outbox was full
	} else if err != nil {
		return fmt.Errorf("reading an outbox: %w", err)
	}
	if err := tx.Delete(full); err != nil {
		return fmt.Errorf("emptying an outbox: %w", err)
	}
	seq, _ := strconv.ParseUint(key, 10, 64)
	o.Pending, o.Low = o.Pending-1, max(o.Low, seq+1)
	return nil
}

// pendingEvent is an event in an outbox.
type pendingEvent struct {
	key   string
	event Event
	raw   []byte
}

// peekOutbox returns up to limit of the oldest events in the named outbox, without removing them.
func (s *Service) peekOutbox(name string, limit int) ([]pendingEvent, error) {
	var list []pendingEvent
	err := s.bucket.View(func(tx kv.Txn) error {
		var o outbox
		if _, err := load(tx, outboxPrefix+name, &o); err != nil {
			return err
		}
		for key, raw := range tx.Each(outPrefix+repoSubkey(name, ""), seqKey(o.Low)) {
			w := pendingEvent{key: key, raw: raw}
			_ = json.Unmarshal(raw, &w.event) // a corrupt event becomes a dead letter when the endpoint rejects it
			list = append(list, w)
			if len(list) == limit {
				break
			}
		}
		return tx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("reading an outbox: %w", err)
	}
	return list, nil
}

// deadLetter is an event that could not be delivered.
type deadLetter struct {
	Given  time.Time       `json:"given_up"`
	Reason string          `json:"reason"`
	Event  json.RawMessage `json:"event"`
}

// ack removes finished events from the delivery queue of the endpoint called name. delivered lists the keys of the
// events that were sent successfully. The events in dead are stored as undeliverable (dead letters), with why as the
// reason.
func (s *Service) ack(name string, delivered []string, dead []pendingEvent, why string) error {
	if len(delivered)+len(dead) == 0 {
		return nil
	}
	err := s.bucket.Update(func(tx kv.Txn) error {
		var o outbox
		if _, err := load(tx, outboxPrefix+name, &o); err != nil {
			return err
		}
		for _, key := range delivered {
			if err := o.remove(tx, name, key); err != nil {
				return err
			}
		}
		for _, w := range dead {
			if err := o.addDeadLetter(tx, name, w, deadLetter{s.cfg.Now(), why, w.raw}, s.cfg.DeadLetters); err != nil {
				return err
			}
		}
		return save(tx, outboxPrefix+name, o)
	})
	if err != nil {
		return fmt.Errorf("emptying an outbox: %w", err)
	}
	return nil
}

// addDeadLetter removes the undeliverable event w from the named endpoint's queue, and stores l as the record of its
// failure. It evicts the oldest such records if there are more than limit.
func (o *outbox) addDeadLetter(tx kv.Txn, name string, w pendingEvent, l deadLetter, limit int) error {
	if !json.Valid(l.Event) {
		l.Event, _ = json.Marshal(string(l.Event))
	}
	if err := o.remove(tx, name, w.key); err != nil {
		return err
	}
	prefix := deadPrefix + repoSubkey(name, "")
	if err := save(tx, prefix+w.key, l); err != nil {
		return err
	}
	o.Dead, o.Kept = o.Dead+1, o.Kept+1
	for n := 0; o.Kept > int64(limit) && n < 2; n++ {
		oldest := ""
		for key := range tx.Each(prefix, "") {
			oldest = key
			break
		}
		if oldest == "" {
			return tx.Err()
		}
		if err := tx.Delete(prefix + oldest); err != nil {
			return fmt.Errorf("forgetting a dead letter: %w", err)
		}
		o.Kept--
	}
	return nil
}

// dropOutboxes deletes the outboxes and dead letters of endpoints that are no longer configured.
func (s *Service) dropOutboxes() error {
	configured := map[string]bool{}
	for _, ep := range s.endpoints {
		configured[ep.Name] = true
	}
	for _, prefix := range []string{outPrefix, deadPrefix, outboxPrefix} {
		for more := true; more; {
			more = false
			err := s.bucket.Update(func(tx kv.Txn) error {
				var gone []string
				for key := range tx.Each(prefix, "") {
					if name, _, _ := strings.Cut(key, " "); configured[name] {
						continue
					}
					gone = append(gone, key)
					if more = len(gone) == 1000; more {
						break
					}
				}
				for _, key := range gone {
					if err := tx.Delete(prefix + key); err != nil {
						return err
					}
				}
				return tx.Err()
			})
			if err != nil {
				return fmt.Errorf("emptying outboxes: %w", err)
			}
		}
	}
	return nil
}
