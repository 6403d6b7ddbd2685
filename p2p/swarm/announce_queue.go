package swarm

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// errNoResponse is that nobody answers there, whichever torrent it is about.
var errNoResponse = errors.New("nobody answers")

const (
	// minAnnounceBackoff is how long a place is left alone where nobody answers, and a torrent
	// that was refused; twice as long each time after, until maxAnnounceBackoff and maxAnnounceRetry.
	minAnnounceBackoff = time.Second
	maxAnnounceBackoff = time.Minute
	maxAnnounceRetry   = 30 * time.Minute
	// reachableTTL is how long a place that answered is not taken for silent.
	reachableTTL = 15 * time.Second
	// queueScanInterval is how often turns are looked through when none is near.
	queueScanInterval = time.Minute
)

// announceQueue say which of many torrents is announced next at one place, a tracker or a DHT:
// those that were never told go before others, then those that too few have, and of the
// rest the one that waited longest. So what does not fit into the time there is, is what
// others have too.
type announceQueue struct {
	wake chan struct{}

	mu           sync.Mutex
	tasks        map[Infohash]*announceTask
	lastResponse time.Time     // when somebody answered last
	backoff      time.Duration // after nobody did, 0 when somebody does
	until        time.Time
}

// An announceTask is a torrent to be announced.
type announceTask struct {
	next      time.Time
	retry     time.Duration // after it was refused last
	announced bool
	busy      bool
	removed   bool // to be taken back
	scarce    bool // too few nodes have it
	peers     int  // others of its swarm, as was heard last
}

func newAnnounceQueue() *announceQueue {
	return &announceQueue{wake: make(chan struct{}, 1), tasks: map[Infohash]*announceTask{}}
}

// add gives a torrent a turn, at once if it had none.
func (t *announceQueue) add(ih Infohash) {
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

// remove takes a torrent back; where others were told of it, they are told of that too.
func (t *announceQueue) remove(ih Infohash) {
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

// prefer has a torrent go before others, or no more.
func (t *announceQueue) prefer(ih Infohash, scarce bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if one := t.tasks[ih]; one != nil {
		one.scarce = scarce
	}
}

// expedite has a torrent told anew, before others, as somebody wants it. It says whether there
// is such a torrent, and it was told already.
func (t *announceQueue) expedite(ih Infohash) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	one := t.tasks[ih]
	if one == nil || !one.announced {
		return false
	}
	one.announced, one.next = false, time.Time{}
	return true
}

// reannounceAll gives all a turn now.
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

// isRare says whether a torrent is hard to find without this node.
func isRare(peers int) bool { return peers < 3 }

// next gives the next torrent whose time has come, or how long until one's may have.
func (t *announceQueue) next(now time.Time) (ih Infohash, gone bool, wait time.Duration) {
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

// An announceResult is what came of an announcement.
type announceResult struct {
	interval time.Duration // until the next one
	peers    int           // others of the torrent's swarm
}

// done notes what came of an announcement, or of taking one back.
func (t *announceQueue) done(ih Infohash, gone bool, a announceResult, err error, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	one := t.tasks[ih]
	one.busy = false
	silent := errors.Is(err, errNoResponse)
	if !silent {
		t.lastResponse, t.backoff = now, 0
	}
	switch {
	case gone: // told or not: it is forgotten there by itself
	case err == nil:
		one.announced, one.retry, one.peers, one.next = true, 0, a.peers, now.Add(a.interval)
	case silent && now.Sub(t.lastResponse) > reachableTTL:
		one.next = now
		if !t.until.After(now) { // else others that were under way said so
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
	if one.next = (time.Time{}); gone || !one.announced {
		delete(t.tasks, ih)
	}
}

// run announces what there is, so many at once, until the context ends.
func (t *announceQueue) run(ctx context.Context, atOnce int, announce func(ctx context.Context, ih Infohash, gone bool) (announceResult, error)) error {
	slots := make(chan struct{}, atOnce)
	var wg sync.WaitGroup
	defer wg.Wait()
	for {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
		ih, gone, wait := t.next(time.Now())
		if wait == 0 {
			wg.Go(func() {
				defer func() { <-slots }()
				a, err := announce(ctx, ih, gone)
				t.done(ih, gone, a, err, time.Now())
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

// isAnnounced says whether others were told of a torrent.
func (t *announceQueue) isAnnounced(ih Infohash) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	one := t.tasks[ih]
	return one != nil && one.announced
}

// announced are the torrents that others were told of, those with most peers first.
func (t *announceQueue) announced() []Infohash {
	t.mu.Lock()
	defer t.mu.Unlock()
	var out []Infohash
	for ih, one := range t.tasks {
		if one.announced {
			out = append(out, ih)
		}
	}
	slices.SortFunc(out, func(a, b Infohash) int { return t.tasks[b].peers - t.tasks[a].peers })
	return out
}

// announceQueues are where this node tells what it seeds.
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
