package blobfetch

import (
	"context"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"
)

// A download is a running Job. Only the goroutine of [Run] uses it.
type download struct {
	state
	job    Job
	policy *Policy

	events     chan event
	found      chan []Source
	stopSearch context.CancelFunc
	endQueued  func()        // nil unless the download is queued
	pacedUntil time.Duration // no data is accepted before then

	digester digest.Digester
	hashed   int64
	senders  []*source // all that may have bytes in the store
	evidence []evidence
	suspects map[string]bool // by name
}

// Run downloads job.Range into job.Store. If that is the whole blob, success means that its digest has matched.
func Run(ctx context.Context, job Job, policy Policy) error {
	d := newDownload(job, &policy)
	defer d.close()
	timer := time.NewTimer(policy.Tick)
	defer timer.Stop()
	ready := make(chan struct{})
	close(ready)

	last := time.Now()
	tick := func() {
		now := time.Now()
		d.elapse(now.Sub(last))
		last = now
	}
	for mustPlan := true; ; {
		if done, err := d.verify(); done || err != nil {
			return err
		}
		if mustPlan && d.missing() > 0 {
			if err := d.plan(ctx); err != nil {
				return err
			}
			timer.Reset(policy.interval(&d.state))
		}
		var hashing chan struct{}
		if d.hashed < d.firstMissing() || d.missing() == 0 {
			hashing = ready
		}

		silence := d.peerSpeed.silence
		tick()
		d.peerSpeed.silence = silence // a slow disk must not make the peers look slow

		var err error
		select {
		case e := <-d.events:
			tick()
			running := len(d.transfers)
			err = d.handle(e)
			mustPlan = e.data == nil || len(d.transfers) < running || d.missing() == 0
		case peers := <-d.found:
			tick()
			mustPlan, err = true, d.addPeers(peers)
		case <-hashing:
			mustPlan, err = d.missing() == 0, d.hashStored() // a mismatch needs a new plan
		case <-timer.C:
			tick()
			mustPlan = true
		case <-job.Store.Wake():
			tick()
			mustPlan = true
		case <-job.Share.wake:
			tick()
			mustPlan = true
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
		if err != nil {
			return err
		}
	}
}

// elapse lets time pass. If this process was paused, or waited for its disk, the sources are not to blame. But its
// relays may have elected another node, so it searches again.
func (d *download) elapse(took time.Duration) {
	d.advance(min(took, d.policy.SlowTick))
	if took > 2*d.policy.Frozen && d.usesRegistry() && d.policy.prefersPeers(&d.state) {
		d.search.isElected = false
	}
}

// plan carries out the policy's decisions until it has none.
func (d *download) plan(ctx context.Context) error {
	demand := d.job.Store.Demand()
	d.addHolders(demand.Urgent)
	d.setDemand(demand)
	if d.window > 0 {
		d.horizon = min(d.Readers[0].From, d.hashed) + d.window
	}
	for _, t := range slices.Clone(d.transfers) {
		if err := d.accept(t); err != nil {
			return err
		}
	}
	for d.missing() > 0 && ctx.Err() == nil {
		d.grant = d.job.Share.update(d.policy.usage(&d.state))
		a := d.policy.next(&d.state)
		if a.do == wait {
			break
		}
		if err := d.apply(ctx, a); err != nil {
			return err
		}
	}
	d.setQueued(d.usesRegistry() && len(d.transfers) == 0 && (d.grant.connections == 0 || d.now < d.registry.retryAt))
	return nil
}

func (d *download) apply(ctx context.Context, a action) error {
	switch t := a.transfer; a.do {
	case start:
		d.start(ctx, a)
	case trim:
		t.claim = a.claim
	case cancel:
		d.stop(t)
	case backUp:
		t.backups++
		d.registry.backups = max(d.registry.backups, t.backups)
		d.start(ctx, a)
	case abandon:
		d.stop(t)
		d.job.Share.avoidRanges()
	case timeOut:
		d.fail(t, ErrStalled)
	case find:
		d.find(ctx, a.search)
	case winTrial, loseTrial:
		d.endTrial(a)
	case giveUp:
		return d.registry.err
	}
	return nil
}

// endTrial drops the peers if the registry has won.
func (d *download) endTrial(a action) {
	t := a.transfer
	if a.do == loseTrial {
		d.stop(t)
		d.job.Share.recordTrial(d.trialRate(t))
		d.trialPause = max(2*d.trialPause, d.policy.TrialPause)
		d.nextTrial = d.now + d.trialPause
		return
	}
	if t.purpose = fill; t.claim.Len() == 0 {
		d.stop(t)
	}
	for _, peer := range slices.Clone(d.peers) {
		peer.Report(Slow)
		d.dropPeer(peer)
	}
}

// addPeers processes the result of a search.
func (d *download) addPeers(found []Source) error {
	f, what := &d.search, d.search.running
	d.stopSearch()
	f.running = 0
	for _, s := range found {
		src := &source{Source: s, info: s.Info()}
		isKnown := slices.ContainsFunc(d.peers, func(other *source) bool { return other.info.Name == src.info.Name })
		if isKnown || len(d.peers) >= d.policy.MaxHolders || (!d.isWhole() && !src.info.Trusted) {
			s.Close()
			continue
		}
		d.peers = append(d.peers, src)
	}
	if len(d.peers) == 0 {
		found = nil
	}
	switch what {
	case MoreHolders:
		f.moreHolders++
		return nil
	case FirstChoice:
		f.isElected, d.registry.lastData = len(found) == 0 || d.peers[0].info.Kind == Swarm, d.now
	case LastResort:
		f.lastResort = d.now + 1
		if len(found) > 0 {
			f.rescues, d.nextTrial = f.rescues+1, d.now+d.policy.Memory
			d.job.Note("the registry failed")
		}
	}
	if len(found) == 0 {
		return nil
	}
	d.stopAll()
	f.fruitless, f.isExhausted, f.moreHolders, f.peersSince = f.fruitless+1, false, 0, d.now
	d.peerSpeed = peerMeter{}
	return d.isolate()
}

// dropPeer stops using a peer. After the last one, the download searches again or turns to the registry.
func (d *download) dropPeer(peer *source) {
	d.closePeer(peer)
	if len(d.peers) == 0 {
		d.cancelSearch()
		d.stopIf(func(t *transfer) bool { return t.purpose == trial })
		d.search.isElected = d.search.isElected || !d.policy.prefersPeers(&d.state)
		d.registry.lastData, d.registry.retryAt = d.now, 0
	}
}
