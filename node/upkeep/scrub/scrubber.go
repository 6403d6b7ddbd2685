// Package scrub finds blobs that were damaged on the disk, and has them downloaded again.
//
// Blobs are served with sendfile, unhashed, and no protocol lets the receiver report a wrong digest. So the node
// hashes them in the background, and no request waits for that:
//
//   - A blob that the same client requests again is checked at once, because the request may be a retry. This check
//     runs at full speed while no client is pulling.
//   - Any other blob that was served is checked slowly, and less often each time that it is intact.
//   - All blobs are checked slowly once a week.
package scrub

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/contentstore"
)

const (
	// maxTracked limits the entries in each of the Scrubber's queues and caches. Blobs that do not fit are still
	// verified by the weekly check of all blobs.
	maxTracked = 4096
	// servedDelay is how long to wait before verifying a blob that is being sent to a client, so that a short transfer
	// can finish first.
	servedDelay = time.Second
	// repairDelay is how long to wait before downloading a damaged blob again. The request that found the damage may
	// repair it in that time.
	repairDelay = 2 * time.Second
	// recheckRate, in bytes per second, limits how much hashing a frequently requested blob can cause. After a check,
	// the blob is not checked again for at least size/recheckRate seconds.
	recheckRate = 32 << 20
	// maxDoublings limits how many times the delay between integrity checks of a repeatedly served blob is doubled.
	maxDoublings = 10
)

// A Repair downloads a good copy of a blob that was damaged on disk.
type Repair func(context.Context) error

// Deps are the dependencies of [Scrubber].
type Deps struct {
	Blobs   *contentstore.Overlay
	Records kv.Bucket
	// Withdraw stops offering a quarantined blob, and returns a function that downloads it again.
	Withdraw func(digest.Digest) Repair
	// FailPulls marks the pulls that received a blob since the given time as failed.
	FailPulls func(d digest.Digest, since time.Time)
}

// A Scrubber hashes stored blobs in the background to find disk corruption, and has damaged blobs downloaded again. It
// implements [blobs.Monitor].
type Scrubber struct {
	deps Deps
	log  *slog.Logger

	retried, served *queue
	repairs         chan pendingRepair
	clients         activity
	requests        *lru.LRU[request, struct{}]
	firstSent       *lru.LRU[digest.Digest, time.Time] // when each blob was first served since its last successful check
}

type request struct {
	blob   digest.Digest
	client string
}

type pendingRepair struct {
	blob digest.Digest
	due  time.Time
	run  Repair
}

// New returns a Scrubber. Pass it to [blobs.Store.SetMonitor].
func New(deps Deps, log *slog.Logger) *Scrubber {
	return &Scrubber{
		deps:      deps,
		log:       log,
		retried:   newQueue(0, 0),
		served:    newQueue(servedDelay, maxDoublings),
		repairs:   make(chan pendingRepair, maxTracked),
		requests:  lru.New[request, struct{}](maxTracked),
		firstSent: lru.New[digest.Digest, time.Time](maxTracked),
	}
}

// Run checks and repairs blobs until ctx ends.
func (s *Scrubber) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { s.checkQueued(ctx, s.retried, newPacer(ctx, s.clients.isBusy)) })
	wg.Go(func() { s.checkQueued(ctx, s.served, newPacer(ctx, always)) })
	wg.Go(func() { s.runPasses(ctx) })
	wg.Go(func() { s.runRepairs(ctx) })
	wg.Wait()
}

// Sending is called when blob d starts to be sent to client, and schedules an integrity check of d. The check is
// urgent if that client has requested d before. All checks are throttled until the caller ends the transfer with done.
func (s *Scrubber) Sending(d digest.Digest, client string) (done func()) {
	done = s.clients.begin()
	if _, ok := s.firstSent.Get(d); !ok {
		s.firstSent.Set(d, time.Now())
	}
	if _, again := s.requests.Get(request{d, client}); again {
		s.served.remove(d)
		s.retried.add(d)
	} else {
		s.requests.Set(request{d, client}, struct{}{})
		s.served.add(d)
	}
	return done
}

// CheckLater schedules a rate-limited background check that blob d still matches its digest.
func (s *Scrubber) CheckLater(d digest.Digest) { s.served.add(d) }

// Damaged is called when blob d has been quarantined as corrupt. It stops offering the blob, and schedules a new
// download.
func (s *Scrubber) Damaged(d digest.Digest) {
	s.log.Warn("a damaged blob was set aside and will be fetched again", "digest", d)
	if since, ok := s.firstSent.Get(d); ok {
		s.firstSent.Delete(d)
		s.deps.FailPulls(d, since)
	}
	repair := pendingRepair{blob: d, due: time.Now().Add(repairDelay), run: s.deps.Withdraw(d)}
	select {
	case s.repairs <- repair:
	default: // the next pull downloads it
	}
}

func (s *Scrubber) checkQueued(ctx context.Context, q *queue, pace func(int)) {
	for {
		d, ok := q.next(ctx)
		if !ok {
			return
		}
		size, _ := s.deps.Blobs.Stat(d) // members also get files of containerd that are not in the cache
		if s.check(ctx, d, pace) {
			q.backOff(d, time.Second+time.Duration(size/recheckRate)*time.Second)
		}
	}
}

// check verifies the hash of blob d, and reports whether d is still stored afterwards; a corrupt blob is quarantined.
// pace is called with each read's size, to throttle the check.
func (s *Scrubber) check(ctx context.Context, d digest.Digest, pace func(int)) bool {
	err := s.deps.Blobs.CheckPaced(ctx, d, pace)
	if err == nil {
		s.firstSent.Delete(d)
		return true
	}
	if _, ok := errors.AsType[*contentstore.DamagedError](err); ok { // blobs.Store reports its own files
		s.Damaged(d)
	}
	if _, err := s.deps.Blobs.Stat(d); errors.Is(err, api.ErrNoBlob) {
		return false
	}
	if ctx.Err() == nil {
		s.log.Warn("cannot check a blob", "digest", d, "err", err)
	}
	return true
}

func (s *Scrubber) runRepairs(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case r := <-s.repairs:
			if retry.Sleep(ctx, time.Until(r.due)) {
				s.repair(ctx, r)
			}
		}
	}
}

func (s *Scrubber) repair(ctx context.Context, r pendingRepair) {
	err := r.run(ctx)
	if _, missing := s.deps.Blobs.Stat(r.blob); missing == nil {
		s.log.Info("a damaged blob was replaced", "digest", r.blob)
	} else if ctx.Err() == nil {
		s.log.Warn("cannot replace a damaged blob: pull, push or publish its image again",
			"digest", r.blob, "err", cmp.Or(err, missing))
	}
}
