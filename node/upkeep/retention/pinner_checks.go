package retention

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// maxParallelChecks is how many images are checked at a time.
	maxParallelChecks = 4
	// At most maxChecksPerRound checks run in one round, and rounds are at least checkPause apart. That limits the
	// requests that peers get when this node counts the holders of its images.
	maxChecksPerRound, checkPause = 16, time.Second
	// firstCountDelay is how long the node waits before it counts the holders of the user's new release, so that other
	// nodes have time to fetch it.
	firstCountDelay = 5 * time.Second
	// maxUncheckedUploads is how many uploads can wait for runReplication to schedule the checks of their images.
	// Further uploads get their checks when the whole wanted set is next computed.
	maxUncheckedUploads = 64
)

// A check is a periodic task for one image or log, such as verifying that an image's files exist or counting its
// holders. A check does not download missing releases; [Fetches] does that.
type check struct {
	delay time.Duration // the time to wait before the first run
	// run performs the check, and returns the time until it should run again. tries is kept between runs, and counts
	// the consecutive runs that found too few holders.
	run func(ctx context.Context, tries *int) time.Duration
	end func() // called if the check is removed while tries is positive
}

type checkState struct {
	check
	key   string
	due   time.Time
	tries int
}

// A checkSchedule holds the state of each check.
type checkSchedule struct {
	byKey map[string]*checkState
	queue []*checkState // sorted by due time, with the check that is due first at the end
}

// set replaces the checks. Those that stay keep their state.
func (s *checkSchedule) set(checks map[string]check) {
	for key, state := range s.byKey {
		if c, ok := checks[key]; ok {
			state.check = c
			continue
		}
		delete(s.byKey, key)
		if state.tries > 0 {
			state.end()
		}
	}
	s.queue = slices.DeleteFunc(s.queue, func(state *checkState) bool { return s.byKey[state.key] == nil })
	s.add(checks)
}

// add schedules those of the checks that are new.
func (s *checkSchedule) add(checks map[string]check) {
	now := time.Now()
	for key, c := range checks {
		if s.byKey[key] != nil {
			continue
		}
		state := &checkState{check: c, key: key}
		if c.delay > 0 {
			state.due = now.Add(c.delay)
		}
		s.byKey[key] = state
		s.enqueue(state)
	}
}

func (s *checkSchedule) enqueue(state *checkState) {
	i := sort.Search(len(s.queue), func(i int) bool { return s.queue[i].due.Before(state.due) })
	s.queue = slices.Insert(s.queue, i, state)
}

// runDue runs the checks that are due, new ones first. It returns the time until the next one, and at most limit.
func (s *checkSchedule) runDue(ctx context.Context, limit time.Duration) time.Duration {
	var due []*checkState
	for _, state := range slices.Backward(s.queue) {
		if len(due) == maxChecksPerRound || state.due.After(time.Now()) {
			break
		}
		due = append(due, state)
	}
	s.queue = s.queue[:len(s.queue)-len(due)]
	var g errgroup.Group
	g.SetLimit(maxParallelChecks)
	for _, state := range due {
		g.Go(func() error {
			wait := state.run(ctx, &state.tries)
			state.due = time.Now().Add(wait)
			return nil
		})
	}
	_ = g.Wait() // checks log their errors
	for _, state := range due {
		s.enqueue(state)
	}
	if len(s.queue) == 0 {
		return limit
	}
	return min(limit, max(time.Until(s.queue[len(s.queue)-1].due), checkPause))
}

// imageChecks returns the checks of wanted images.
func (pn *Pinner) imageChecks(ctx context.Context, wanted []wantedImage) map[string]check {
	cfg, all := &pn.deps.PinState.Cfg, map[string]check{}
	for i := range wanted {
		w := &wanted[i]
		isPin := w.pin != nil && !w.isReferrer
		if isPin || pn.hasPlatforms(ctx, w.infohash, w.platforms) {
			all["files/"+w.infohash.String()] = check{run: func(ctx context.Context, _ *int) time.Duration {
				pn.checkFiles(ctx, w.release)
				return cfg.CheckEvery
			}}
		}
		_, isHere := pn.deps.Inventory.Complete(w.infohash)
		if isPin || (isHere && cfg.KeepSeeders > 0 && w.rule.isPattern() && !w.isReferrer) {
			all["holders/"+w.infohash.String()] = pn.holdersCheck(w.release)
		}
	}
	return all
}

// checks returns all checks that should be scheduled, by key. They cover the wanted images, the user's own releases,
// the user's keeper, the pins of images without a torrent, and the logs of followed authors that are still missing.
func (pn *Pinner) checks(ctx context.Context) map[string]check {
	cfg, all := pn.deps.PinState.Cfg, pn.imageChecks(ctx, pn.deps.PinState.wanted.Load().images)
	own, err := pn.ownReleases(ctx)
	if err != nil && ctx.Err() == nil {
		pn.log.Warn("cannot list your releases", "err", err)
	}
	for _, r := range own {
		all["holders/"+r.infohash.String()] = pn.ownCheck(r)
	}
	if pn.keeper() != "" {
		all["keeper"] = check{run: pn.checkKeeper}
	}
	for _, rec := range pn.deps.PinState.Pins.List() {
		if rec.Infohash == "" {
			all[pn.upstreamCheckKey(rec)] = check{run: func(ctx context.Context, _ *int) time.Duration {
				pn.checkUpstream(ctx, rec)
				return cfg.CheckEvery // frequent retries would use up the registry's rate limit
			}}
		}
	}
	for _, author := range pn.FollowedAuthors() {
		if _, err := pn.deps.Ledger.Head(author); errors.Is(err, ledger.ErrUnknownAuthor) {
			all["log/"+string(author)] = check{run: func(ctx context.Context, _ *int) time.Duration {
				pn.deps.Syncer.FetchAwaitedLog(ctx, author)
				return cfg.recheckEvery()
			}}
		}
	}
	return all
}

// upstreamCheckKey returns the key of the check for rec, a pin of an upstream image. The key includes whether a trust
// rule needs the image's signatures. When that changes, the schedule sees a new check and runs it at once.
func (pn *Pinner) upstreamCheckKey(rec pinRecord) string {
	ref, err := upstream.ParseRef(rec.Name)
	needs := err == nil && pn.deps.Metadata != nil && pn.deps.Metadata.NeedsSignatures(ref.Name(), rec.Digest)
	return fmt.Sprintf("upstream/%s/%t", rec.Digest, needs)
}

func (pn *Pinner) holdersCheck(r release) check {
	return check{
		run: func(ctx context.Context, tries *int) time.Duration { return pn.checkHolders(ctx, r, tries) },
		end: func() { pn.deps.Swarm.Keep(r.infohash, false) },
	}
}

// checkFiles verifies that the stored image r still has all its files. If not, it marks r as damaged, so that
// keepWanted fetches it again. Otherwise it fetches r's README if that is missing.
func (pn *Pinner) checkFiles(ctx context.Context, r release) {
	hold, ok := pn.deps.Inventory.Get(r.infohash)
	if !ok {
		return
	}
	var isIntact bool
	if hold.Subset == nil {
		isIntact = pn.deps.Seeder.IsIntact(ctx, r.infohash, hold)
	} else {
		isIntact = pn.deps.LocalImages.IsSubsetIntact(ctx, r.infohash)
	}
	if !isIntact {
		pn.damaged.Store(r.infohash, true)
		pn.deps.PinState.Pins.wake()
	} else if r.author != "" {
		wait := pn.deps.Documents.Prefetch(r.author, r.digest, r.infohash.String())
		wait()
	}
}

// checkUpstream fetches the missing files of a pinned image that has no torrent.
func (pn *Pinner) checkUpstream(ctx context.Context, rec pinRecord) {
	if !pn.deps.PinState.IsPinned(rec.Digest) {
		return // unpinned meanwhile
	}
	if err := pn.repairUpstream(ctx, rec); err != nil && ctx.Err() == nil {
		pn.log.Warn("a pinned image is incomplete here", "digest", rec.Digest, "err", err)
	}
}
