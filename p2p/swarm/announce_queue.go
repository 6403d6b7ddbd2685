package swarm

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// errNoResponse means that the tracker or DHT is unreachable, as opposed to rejecting one torrent.
var errNoResponse = errors.New("nobody answers")

const (
	// minAnnounceBackoff is the first retry delay. It doubles up to maxAnnounceBackoff for an unreachable tracker or
	// DHT, and up to maxAnnounceRetry for a rejected torrent.
	minAnnounceBackoff = time.Second
	maxAnnounceBackoff = time.Minute
	maxAnnounceRetry   = 30 * time.Minute
	// reachableTTL is how long after its last response a tracker or DHT still counts as reachable.
	reachableTTL = 15 * time.Second
	// queueScanInterval is the longest wait between scans for due announcements.
	queueScanInterval = time.Minute
)

// announceQueue schedules the announcements to one tracker, the DHT or the LAN. Torrents never announced go first,
// then torrents with few seeders, then the longest overdue. If the queue falls behind, it is thus well-seeded torrents
// that are delayed.
type announceQueue struct {
	wake chan struct{}

	mu           sync.Mutex
	tasks        map[metainfo.Infohash]*announceTask
	lastResponse time.Time
	backoff      time.Duration // pause of the whole queue; 0 while the target responds
	until        time.Time
}

// An announceTask is a torrent to be announced.
type announceTask struct {
	next      time.Time
	retry     time.Duration // backoff since the last rejection
	announced bool
	busy      bool
	removed   bool // a "stopped" announcement is pending
	scarce    bool // too few nodes have the torrent
	peers     int  // other peers in the swarm, as last reported
}

func newAnnounceQueue() *announceQueue {
	return &announceQueue{wake: make(chan struct{}, 1), tasks: map[metainfo.Infohash]*announceTask{}}
}

// add schedules a torrent for immediate announcement, unless it is already queued.
func (t *announceQueue) add(ih metainfo.Infohash) {
	t.mu.Lock()
	if one := t.tasks[ih]; one == nil {
		t.tasks[ih] = &announceTask{}
	} else if one.removed {
		one.removed, one.announced, one.next = false, false, time.Time{}
	}
	t.mu.Unlock()
	t.notify()
}

func (t *announceQueue) notify() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// remove stops announcing a torrent and, if it was announced, schedules a "stopped" announcement.
func (t *announceQueue) remove(ih metainfo.Infohash) {
	t.mu.Lock()
	defer t.mu.Unlock()
	one := t.tasks[ih]
	if one == nil {
		return
	}
	if !one.announced && !one.busy {
		delete(t.tasks, ih)
		return
	}
	one.removed, one.next = true, time.Time{}
	t.notify()
}

// prefer gives a torrent's announcements priority over those of well-seeded torrents if scarce is true, meaning that
// too few nodes have it.
func (t *announceQueue) prefer(ih metainfo.Infohash, scarce bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if one := t.tasks[ih]; one != nil {
		one.scarce = scarce
	}
}

// expedite moves an announced torrent to the front of the queue. It returns false if the torrent is unknown or not yet
// announced.
func (t *announceQueue) expedite(ih metainfo.Infohash) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	one := t.tasks[ih]
	if one == nil || !one.announced {
		return false
	}
	one.announced, one.next = false, time.Time{}
	return true
}

// reannounceAll makes all torrents due now.
func (t *announceQueue) reannounceAll() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, one := range t.tasks {
		one.next = time.Time{}
	}
}

func (e *announceTask) before(o *announceTask) bool {
	switch {
	case e.announced != o.announced:
		return !e.announced
	case e.scarce != o.scarce:
		return e.scarce
	case isRare(e.peers) != isRare(o.peers):
		return isRare(e.peers)
	}
	return e.next.Before(o.next)
}

// isRare reports whether a torrent with this many other peers would be hard to find without this node.
func isRare(peers int) bool { return peers < 3 }

// next returns the most urgent torrent that is due for announcement. removed is true if it needs a "stopped"
// announcement. If no torrent is due, wait is positive and says when to call next again.
func (t *announceQueue) next(now time.Time) (ih metainfo.Infohash, removed bool, wait time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if pause := t.until.Sub(now); pause > 0 {
		return ih, false, pause
	}
	var best *announceTask
	wait = queueScanInterval
	for at, one := range t.tasks {
		switch {
		case one.busy:
		case one.next.After(now):
			wait = min(wait, one.next.Sub(now))
		case best == nil || one.before(best):
			ih, best = at, one
		}
	}
	if best == nil {
		return ih, false, wait
	}
	best.busy = true
	return ih, best.removed, 0
}

// An announceResult is the response to an announcement.
type announceResult struct {
	interval time.Duration // time until the next announcement
	peers    int           // number of other peers in the swarm
}

// done records the result of announcing a torrent, and reschedules the torrent or deletes it from the queue. removed
// is true if the announcement was "stopped".
func (t *announceQueue) done(ih metainfo.Infohash, removed bool, a announceResult, err error, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	one := t.tasks[ih]
	one.busy = false
	silent := errors.Is(err, errNoResponse)
	if !silent {
		t.lastResponse, t.backoff = now, 0
	}
	switch {
	case removed: // no retry: the remote entry expires anyway
	case err == nil:
		one.announced, one.retry, one.peers, one.next = true, 0, a.peers, now.Add(a.interval)
	case silent && now.Sub(t.lastResponse) > reachableTTL:
		one.next = now
		if !t.until.After(now) { // back off only once for concurrent failures
			t.backoff = retry.Backoff{Min: minAnnounceBackoff, Max: maxAnnounceBackoff}.Next(t.backoff)
			t.until = now.Add(t.backoff)
		}
	default:
		one.retry = retry.Backoff{Min: minAnnounceBackoff, Max: maxAnnounceRetry}.Next(one.retry)
		one.next = now.Add(one.retry)
	}
	if !one.removed {
		return
	}
	if one.next = (time.Time{}); removed || !one.announced {
		delete(t.tasks, ih)
	}
}

// run calls announce for each due torrent, with limited concurrency, until ctx is done. The callback's argument
// removed is true if it must announce "stopped".
func (t *announceQueue) run(ctx context.Context, concurrency int, announce func(ctx context.Context, ih metainfo.Infohash, removed bool) (announceResult, error)) error {
	slots := make(chan struct{}, concurrency)
	var wg sync.WaitGroup
	defer wg.Wait()
	for {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
		ih, removed, wait := t.next(time.Now())
		if wait == 0 {
			wg.Go(func() {
				defer func() { <-slots }()
				a, err := announce(ctx, ih, removed)
				t.done(ih, removed, a, err, time.Now())
			})
			continue
		}
		<-slots
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		case <-t.wake:
		}
	}
}

// isAnnounced reports whether a torrent was announced successfully.
func (t *announceQueue) isAnnounced(ih metainfo.Infohash) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	one := t.tasks[ih]
	return one != nil && one.announced
}

// announced returns the announced torrents, largest swarm first.
func (t *announceQueue) announced() []metainfo.Infohash {
	t.mu.Lock()
	defer t.mu.Unlock()
	var out []metainfo.Infohash
	for ih, one := range t.tasks {
		if one.announced {
			out = append(out, ih)
		}
	}
	slices.SortFunc(out, func(a, b metainfo.Infohash) int { return t.tasks[b].peers - t.tasks[a].peers })
	return out
}

// announceQueues returns the queues of the DHT, local service discovery and all trackers.
func (s *Swarm) announceQueues() []*announceQueue {
	var all []*announceQueue
	if s.dht != nil {
		all = append(all, s.dht.announceQueue)
	}
	if s.lsd != nil {
		all = append(all, s.lsd.announceQueue)
	}
	for _, h := range s.announcers {
		all = append(all, h.announceQueue)
	}
	return all
}
