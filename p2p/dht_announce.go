package p2p

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/multiformats/go-multihash"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	maxAnnouncements = 1 << 20
	maxAnnouncing    = 4 // most DHT value records that are republished at once
	announceTimeout  = time.Minute
	announceInterval = 5 * time.Second // how often to look for DHT records that need republishing
	minAnnounceRetry = 5 * time.Second
	maxAnnounceRetry = 10 * time.Minute
	tableEntryDelay  = 2 * time.Second // time for a new peer to enter the routing table
)

// staleValue is kad-dht's error text for a value older than the stored one.
const staleValue = "can't replace a newer value with an older value"

// announcement is one record that this node keeps in the DHT.
type announcement struct {
	key       string
	value     []byte // the DHT value to publish; nil for a provider record
	kadID     kadID  // the key's position in the Kademlia keyspace; provider records only
	next      time.Time
	earliest  time.Time // from when it may join a batch of due provider records; zero after a failure
	tableSize int       // size of the routing table when last announced
	fails     int
	busy      bool
}

// announcements is the in-memory schedule of the records that this node republishes in the DHT.
type announcements struct {
	wake  chan struct{} // signals newly scheduled provider records
	mu    sync.Mutex
	items map[string]*announcement // DHT records to republish, keyed by announcementID
}

func newAnnouncements() *announcements {
	return &announcements{wake: make(chan struct{}, 1), items: map[string]*announcement{}}
}

func (p *announcements) len() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.items)
}

// forget stops republishing the DHT record a, unless a newer record for the same key has replaced it.
func (p *announcements) forget(a *announcement) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if id := announcementID(a.key, a.value != nil); p.items[id] == a {
		delete(p.items, id)
	}
}

func announcementID(key string, isValue bool) string {
	if isValue {
		return "v" + key
	}
	return "p" + key
}

// add schedules a DHT record for periodic republishing. A nil value means a provider record. The caller must publish
// it the first time, so add marks it as in progress, and the background loop skips it.
func (p *announcements) add(key string, value []byte) (*announcement, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	id := announcementID(key, value != nil)
	if _, ok := p.items[id]; !ok && len(p.items) >= maxAnnouncements {
		return nil, fmt.Errorf("%w: %d records announced already", ErrTooLarge, maxAnnouncements)
	}
	a := newAnnouncement(key, value)
	a.busy = true
	p.items[id] = a
	return a, nil
}

func newAnnouncement(key string, value []byte) *announcement {
	a := &announcement{key: key, value: value}
	if value == nil {
		a.kadID = kadIDOf(a.hash())
	}
	return a
}

// hash is the multihash by which the DHT knows the key of a provider record.
func (a *announcement) hash() multihash.Multihash {
	c, err := providerKey([]byte(a.key))
	if err != nil {
		return nil // unreachable: SHA-256 is always supported
	}
	return c.Hash()
}

// schedule adds provider records for new keys and wakes the announce loop.
func (p *announcements) schedule(keys [][]byte) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, key := range keys {
		id := announcementID(string(key), false)
		if p.items[id] != nil {
			continue
		}
		if len(p.items) >= maxAnnouncements {
			return fmt.Errorf("%w: %d records announced already", ErrTooLarge, maxAnnouncements)
		}
		p.items[id] = newAnnouncement(string(key), nil)
	}
	select {
	case p.wake <- struct{}{}:
	default:
	}
	return nil
}

func (p *announcements) remove(key string, isValue bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.items, announcementID(key, isValue))
}

// repeatBy makes all records due at t, or earlier.
func (p *announcements) repeatBy(t time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range p.items {
		if a.next.After(t) {
			a.next = t
		}
	}
}

// due returns up to n DHT provider records to republish, sorted by Kademlia ID, and marks them as in progress. table
// is the size of the routing table. A record is due at its scheduled time, or once the table has doubled since it was
// last published, because other peers are then closest to its key. Records that are nearly due join
// them, because a batch shares its lookups.
func (p *announcements) due(now time.Time, table, n int) []*announcement {
	return p.take(now, table, n, false)
}

// dueValues returns up to n DHT value records that need republishing, in any order, and marks them as in progress.
// table is the size of the routing table.
func (p *announcements) dueValues(now time.Time, table, n int) []*announcement {
	return p.take(now, table, n, true)
}

func (p *announcements) take(now time.Time, table, n int, values bool) []*announcement {
	p.mu.Lock()
	defer p.mu.Unlock()
	var out, nearlyDue []*announcement
	for _, a := range p.items {
		grown := table >= 2*a.tableSize && table > a.tableSize
		switch {
		case a.busy || (a.value != nil) != values:
		case grown || !now.Before(a.next):
			out = append(out, a)
		case !a.earliest.IsZero() && !now.Before(a.earliest):
			nearlyDue = append(nearlyDue, a)
		}
	}
	if !values && len(out) > 0 {
		out = append(out, nearlyDue...)
		slices.SortFunc(out, func(a, b *announcement) int { return bytes.Compare(a.kadID[:], b.kadID[:]) })
	}
	out = out[:min(len(out), n)]
	for _, a := range out {
		a.busy = true
	}
	return out
}

// done records err as the result of publishing a in the DHT, and schedules the next attempt. table is the size of the
// routing table. A jitter of 10% spreads out nodes that started together.
func (p *announcements) done(a *announcement, err error, now time.Time, table int, interval time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	a.busy, a.tableSize, a.earliest = false, table, time.Time{}
	if err == nil {
		a.fails = 0
		a.earliest = now.Add(interval - interval/10)
		a.next = now.Add(retry.Jitter(interval, 0.9, 1))
		return
	}
	a.next = now.Add(retry.Backoff{Min: minAnnounceRetry, Max: maxAnnounceRetry}.Delay(a.fails))
	a.fails++
}

// Provide announces this node in the DHT as a provider of key, and repeats that until StopProvide or Close.
// Announcements do not survive a restart. An error means that the first attempt failed (ErrNoPeers without peers); it
// is still retried.
func (h *Host) Provide(ctx context.Context, key []byte) error {
	a, err := h.announcements.add(string(key), nil)
	if err != nil {
		return fmt.Errorf("announcing provider: %w", err)
	}
	h.meetings.checkSoon() // this may be the node's first image
	return h.announceOnce(ctx, a)
}

// ProvideAll is Provide for many keys, without waiting. The keys are announced in batches within minutes.
func (h *Host) ProvideAll(keys ...[]byte) error {
	if err := h.announcements.schedule(keys); err != nil {
		return fmt.Errorf("announcing providers: %w", err)
	}
	return nil
}

// StopProvide stops announcing a key. Records that peers hold run out by
// themselves within two days.
func (h *Host) StopProvide(key []byte) { h.announcements.remove(string(key), false) }

// PutValue stores a record in the DHT and republishes it until StopValue or Close. It returns the validator's error
// for an invalid value, and ErrStale if the node knows a newer value. Such values are not republished.
func (h *Host) PutValue(ctx context.Context, key string, value []byte) error {
	if err := h.records.Validate(key, value); err != nil {
		return fmt.Errorf("putting record: %w", err)
	}
	a, err := h.announcements.add(key, append(make([]byte, 0, len(value)), value...))
	if err != nil {
		return fmt.Errorf("putting record: %w", err)
	}
	return h.announceOnce(ctx, a)
}

// StopValue stops keeping a record in the DHT.
func (h *Host) StopValue(key string) { h.announcements.remove(key, true) }

// announceOnce publishes a record and schedules its next announcement.
func (h *Host) announceOnce(ctx context.Context, a *announcement) error {
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	table := h.dht.RoutingTable().Size()
	return h.recordAnnounce(a, h.put(ctx, a), table)
}

// recordAnnounce records err as the result of publishing a in the DHT, and schedules the next attempt. table is the
// size of the routing table. It returns err with context, converted to ErrStale or ErrNoPeers where they apply.
func (h *Host) recordAnnounce(a *announcement, err error, table int) error {
	switch {
	case err != nil && err.Error() == staleValue:
		err = ErrStale
		h.announcements.forget(a)
	case err != nil && table == 0:
		err = ErrNoPeers
	}
	h.announcements.done(a, err, time.Now(), table, h.cfg.Reannounce)
	if err != nil {
		h.stats.announceFailed.Add(1)
		return fmt.Errorf("announcing: %w", oneLine(err))
	}
	h.stats.announced.Add(1)
	return nil
}

func (h *Host) put(ctx context.Context, a *announcement) error {
	if a.value != nil {
		return h.dht.PutValue(ctx, a.key, bytes.Clone(a.value))
	}
	c, err := providerKey([]byte(a.key))
	if err != nil {
		return err
	}
	return h.dht.Provide(ctx, c, true)
}

// announce republishes DHT records until ctx is done. It wakes periodically, when a peer joins, and when wake is
// signalled. announceBatch gets the size of the routing table, publishes one batch, and reports whether any record was
// due.
func (h *Host) announce(ctx context.Context, wake <-chan struct{}, announceBatch func(ctx context.Context, table int) bool) error {
	for {
		joined := h.presence.joined.wait()
		for ctx.Err() == nil {
			if table := h.dht.RoutingTable().Size(); table == 0 || !announceBatch(ctx, table) {
				break
			}
		}
		timer := time.NewTimer(announceInterval)
		select {
		case <-ctx.Done():
			timer.Stop()
			return ctx.Err()
		case <-joined:
			timer.Stop()
			if err := h.awaitTable(ctx); err != nil {
				h.log.Debug("new peer did not enter the routing table", "err", err)
			}
		case <-wake:
			timer.Stop()
		case <-timer.C:
		}
	}
}

func (h *Host) announceProviders(ctx context.Context, table int) bool {
	batch := h.announcements.due(time.Now(), table, provideBatchSize)
	h.provideBatch(ctx, batch)
	return len(batch) > 0
}

func (h *Host) announceValues(ctx context.Context, table int) bool {
	batch := h.announcements.dueValues(time.Now(), table, 256)
	var wg sync.WaitGroup
	for part := range slices.Chunk(batch, max(1, (len(batch)+maxAnnouncing-1)/maxAnnouncing)) {
		wg.Go(func() {
			for _, a := range part {
				if err := h.announceOnce(ctx, a); err != nil {
					h.log.Debug("record not announced", "err", err)
				}
			}
		})
	}
	wg.Wait()
	return len(batch) > 0
}
