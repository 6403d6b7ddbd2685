package notify

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/query/views"
)

// flushBytes is the approximate size at which a batch is committed, and maxBytes the limit including evictions. A
// database transaction holds 1.2 MB.
const (
	flushBytes = 384 << 10
	maxBytes   = 640 << 10
)

// maxEvict is the maximum number of records deleted in one eviction step.
const maxEvict = 400

// item is an event that is waiting to be stored.
type item struct {
	event    Event
	own      bool // from the local registry, so also sent to the endpoints
	received time.Time

	number uint64 // sequence number that deduplicates a local pull event; if 0, the event's ID is used
	tried  bool   // an earlier write failed but may have been applied
}

// batch is one database transaction. It atomically marks events as seen, updates the statistics, and queues the events
// for delivery.
type batch struct {
	s       *Service
	tx      kv.Txn
	meta    meta
	repos   changedRecords[repoRecord]
	days    changedRecords[dayRecord]
	tags    changedRecords[tagRecord]
	actors  changedRecords[actorRecord]
	windows changedRecords[pullWindow]
	// queued holds, for each client with new requests, its timestamp in the queue that evicts the least recently seen
	// clients. It is zero for a client that is not in the queue.
	queued     map[string]time.Time
	outboxes   changedRecords[outbox]
	full       map[string]bool     // repositories that may have too many per-day, per-tag or per-user records
	registries *knownRegistries    // nil until an event of another registry needs them
	rows       map[rowOwner]string // the names of the rows that this batch has used
	size       int                 // approximate bytes written

	fresh, duplicates, odds int // numbers of new, duplicate and quarantined events
}

func (s *Service) newBatch(tx kv.Txn) (*batch, error) {
	b := &batch{
		s: s, tx: tx, full: map[string]bool{}, queued: map[string]time.Time{}, rows: map[rowOwner]string{},
		repos:    newChangedRecords[repoRecord](repoPrefix),
		days:     newChangedRecords[dayRecord](dayPrefix),
		tags:     newChangedRecords[tagRecord](tagPrefix),
		actors:   newChangedRecords[actorRecord](actorPrefix),
		windows:  newChangedRecords[pullWindow](windowPrefix),
		outboxes: newChangedRecords[outbox](outboxPrefix),
	}
	_, err := load(tx, metaKey, &b.meta)
	return b, err
}

// add records an event, unless it is a duplicate.
func (b *batch) add(it item) error {
	key := idKey(it.event)
	known, err := b.isDuplicate(it, key)
	if err != nil {
		return err
	}
	if known {
		b.duplicates++
		return nil
	}
	if t := it.event.Timestamp; t.IsZero() || t.After(it.received.Add(24*time.Hour)) {
		it.event.Timestamp = it.received // the sender's time is missing or implausible
	}
	it.event.Timestamp = it.event.Timestamp.UTC()
	switch err := b.count(it, key); {
	case errors.Is(err, errFull):
		raw, _ := json.Marshal(it.event) // cannot fail: it was checked
		if err := b.addOdd(odd(raw, err), it.received); err != nil {
			return err
		}
	case err != nil:
		return err
	}
	if it.own {
		return b.addToOutboxes(it.event)
	}
	return nil
}

// isDuplicate reports whether the event was already counted, and otherwise marks it as seen. key is the event's
// deduplication hash, which is ignored if the event has a sequence number.
func (b *batch) isDuplicate(it item, key string) (bool, error) {
	if it.number > 0 {
		if b.meta.Instance == b.s.instance && it.number <= b.meta.Pulls {
			return true, nil
		}
		b.meta.Instance, b.meta.Pulls = b.s.instance, it.number
		b.fresh++
		return false, nil
	}
	switch _, err := b.tx.Get(idPrefix + key); {
	case err == nil:
		return true, nil
	case !errors.Is(err, kv.ErrNotFound):
		return false, fmt.Errorf("reading the id of an event: %w", err)
	}
	return false, b.markSeen(key, it.received)
}

func (b *batch) next() uint64 {
	b.meta.Seq++
	return b.meta.Seq
}

// markSeen records an event's ID for deduplication and queues it for later eviction.
func (b *batch) markSeen(key string, now time.Time) error {
	seq := b.next()
	b.size += 256
	err := errors.Join(
		b.tx.Set(idPrefix+key, []byte(strconv.FormatUint(seq, 10))),
		b.tx.Set(idQueuePrefix+seqKey(seq), []byte(strconv.FormatInt(now.Unix(), 10)+" "+key)),
	)
	if err != nil {
		return fmt.Errorf("noting the id of an event: %w", err)
	}
	b.meta.IDs++
	b.fresh++
	return nil
}

// evictIDs deletes the event IDs that exceed the count or age limit. It does nothing unless the batch added events.
func (b *batch) evictIDs() error {
	if b.fresh == 0 {
		return nil
	}
	limit := 2*b.fresh + 16
	oldest := b.s.cfg.Now().Add(-b.s.cfg.IDAge).Unix()
	type entry struct{ queued, key string }
	var gone []entry
	for queued, value := range b.tx.Each(idQueuePrefix, seqKey(b.meta.IDLow)) {
		at, key, _ := strings.Cut(string(value), " ")
		seen, _ := strconv.ParseInt(at, 10, 64)
		if len(gone) == limit || (b.meta.IDs-len(gone) <= b.s.cfg.IDs && seen >= oldest) {
			break
		}
		gone = append(gone, entry{queued, key})
	}
	for _, e := range gone {
		if err := errors.Join(b.tx.Delete(idQueuePrefix+e.queued), b.tx.Delete(idPrefix+e.key)); err != nil {
			return fmt.Errorf("forgetting the id of an event: %w", err)
		}
		seq, _ := strconv.ParseUint(e.queued, 10, 64)
		b.meta.IDs, b.meta.IDLow = b.meta.IDs-1, seq+1
	}
	return b.tx.Err()
}

// addOdd stores a malformed or otherwise uncountable registry event in the quarantine, a bounded list kept apart from
// the statistics.
func (b *batch) addOdd(o Odd, now time.Time) error {
	seq := b.next()
	b.size += len(o.Raw)*4/3 + 256
	if b.meta.Odd == 0 {
		b.meta.OddLow = seq
	}
	b.meta.Odd++
	b.odds++
	if err := save(b.tx, quarantinePrefix+seqKey(seq), oddRecord{now, o.Reason, o.Raw}); err != nil {
		return err
	}
	return nil
}

// evictOdd deletes the oldest quarantined events beyond the limit.
func (b *batch) evictOdd() error {
	if b.odds == 0 || b.meta.Odd <= b.s.cfg.Quarantine {
		return nil
	}
	var gone []string
	for key := range b.tx.Each(quarantinePrefix, seqKey(b.meta.OddLow)) {
		if len(gone) == min(b.meta.Odd-b.s.cfg.Quarantine, b.odds+maxEvict) {
			break
		}
		gone = append(gone, key)
	}
	for _, key := range gone {
		if err := b.tx.Delete(quarantinePrefix + key); err != nil {
			return fmt.Errorf("removing an odd event: %w", err)
		}
		seq, _ := strconv.ParseUint(key, 10, 64)
		b.meta.Odd, b.meta.OddLow, b.meta.Dropped = b.meta.Odd-1, seq+1, b.meta.Dropped+1
	}
	return b.tx.Err()
}

type oddRecord struct {
	Received time.Time `json:"received"`
	Reason   string    `json:"reason"`
	Raw      []byte    `json:"raw"`
}

// errFull means that the limit on repositories with statistics is reached.
var errFull = errors.New("there is no room for the statistics of another repository")

// finish writes the changed records and evicts those beyond the limits.
func (b *batch) finish() error {
	err := errors.Join(
		b.queueWindows(), b.saveRegistries(),
		b.days.flush(b.tx), b.tags.flush(b.tx), b.actors.flush(b.tx), b.windows.flush(b.tx), b.outboxes.flush(b.tx),
	)
	if err != nil {
		return err
	}
	for name := range b.full {
		if b.size > maxBytes {
			break // the rest are pruned when they next grow
		}
		if err := b.prune(name); err != nil {
			return err
		}
	}
	if err := errors.Join(b.evictIDs(), b.evictOdd(), b.evictWindows()); err != nil {
		return err
	}
	return errors.Join(b.repos.flush(b.tx), save(b.tx, metaKey, b.meta), b.tx.Err())
}

// needsTrim reports whether a count of n statistics records exceeds limit by enough to be worth an eviction pass.
func needsTrim(n, limit int) bool { return n > limit+min(max(limit/10, 8), 100) }

// prune deletes a repository's oldest day, tag and actor records beyond their limits.
func (b *batch) prune(name string) error {
	r, _, err := b.repos.get(b.tx, name)
	if err != nil {
		return err
	}
	if r.Tags, err = trim(b, tagPrefix+repoSubkey(name, ""), r.Tags, b.s.cfg.Tags, func(t tagRecord) time.Time {
		latest := t.LastPush
		setIfLater(&latest, t.LastPull)
		return latest
	}); err != nil {
		return err
	}
	if r.Actors, err = trim(b, actorPrefix+repoSubkey(name, ""), r.Actors, b.s.cfg.Actors, func(a actorRecord) time.Time { return a.Last }); err != nil {
		return err
	}
	_, err = trim(b, dayPrefix+repoSubkey(name, ""), b.s.cfg.Days*2, b.s.cfg.Days, func(d dayRecord) time.Time {
		t, _ := time.Parse(time.DateOnly, d.Day)
		return t
	})
	return err
}

// trim deletes the oldest records under prefix if their count, have, is well above limit. It returns the remaining
// count. The function when returns the time by which a record is sorted.
func trim[T any](b *batch, prefix string, have, limit int, when func(T) time.Time) (int, error) {
	if !needsTrim(have, limit) {
		return have, nil
	}
	type entry struct {
		key  string
		when time.Time
	}
	var all []entry
	for key, value := range b.tx.Each(prefix, "") {
		var v T
		_ = json.Unmarshal(value, &v) // a corrupt record sorts as the oldest
		all = append(all, entry{key, when(v)})
	}
	if err := b.tx.Err(); err != nil {
		return 0, err
	}
	slices.SortFunc(all, func(x, y entry) int { return cmp.Or(x.when.Compare(y.when), cmp.Compare(x.key, y.key)) })
	gone := min(max(len(all)-limit, 0), maxEvict)
	for _, e := range all[:gone] {
		b.size += len(prefix) + len(e.key) + 64
		if err := b.tx.Delete(prefix + e.key); err != nil {
			return 0, fmt.Errorf("forgetting %s: %w", prefix+e.key, err)
		}
	}
	return len(all) - gone, nil
}

// evictWindows forgets the recent requests of the least recently seen clients, if too many clients are tracked.
func (b *batch) evictWindows() error {
	if !needsTrim(b.meta.Windows, b.s.cfg.Windows) {
		return nil
	}
	var gone []string
	for key := range b.tx.Each(windowQueue, "") {
		if len(gone) == min(b.meta.Windows-b.s.cfg.Windows, maxEvict) {
			break
		}
		gone = append(gone, key)
	}
	for _, key := range gone {
		_, win, _ := strings.Cut(key, " ")
		if err := errors.Join(b.tx.Delete(windowQueue+key), b.tx.Delete(windowPrefix+win)); err != nil {
			return fmt.Errorf("forgetting a client: %w", err)
		}
	}
	b.meta.Windows -= len(gone)
	return b.tx.Err()
}

// day returns t's UTC date as YYYY-MM-DD.
func day(t time.Time) string { return t.UTC().Format(time.DateOnly) }

func isHead(e Event) bool { return e.Action == views.ActionPull && e.Request.Method == "HEAD" }
