package authorlog

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// catchUpWorkers is the number of concurrent log fetches, at most half of them from one peer. compareWorkers is
	// the number of peers with which all logs are compared at the same time, which takes much longer.
	catchUpWorkers = 4
	compareWorkers = 2
	// Limits of the log sync queues: waiting jobs per peer, and peers with waiting jobs.
	catchUpsPerPeer = 256
	comparesPerPeer = 2
	maxQueuedPeers  = 256
	// maxCatchUpTries bounds the requests for a log that is known to be longer than the local copy.
	maxCatchUpTries = 8
	// lookupAfterTries is the number of failed requests after which a log is also looked up in the DHT. In a large
	// network, the connected peers have probably left it out.
	lookupAfterTries = 4
	// compareInterval is how often all logs are reconciled with a random peer, to make up for lost gossip.
	compareInterval = time.Minute
	// recompareDelay is how long after a peer connects all logs are compared with it a second time. That finds entries
	// published before gossip with the peer started.
	recompareDelay = 3 * time.Second
)

// catchUpBackoff sets the delay between attempts to fetch the missing entries of an author's log.
var catchUpBackoff = retry.Backoff{Min: 50 * time.Millisecond, Max: 5 * time.Second}

// syncJob is a job to fetch author's log from a peer or, if author is empty, to reconcile all logs with the peer.
type syncJob struct {
	author ledger.AuthorID
	from   peer.ID
	size   uint64         // number of entries that the log is known to have on other nodes; 0 if unknown
	signed []byte         // a checkpoint whose witness cosignatures are stored if it matches the fetched log
	tries  int            // attempts so far
	keys   int            // how often the author is known to have changed keys, if the local log shows fewer changes
	gossip *ledger.Proved // the entry that announced the growth of a stored log, or nil
}

// OnConnect schedules two log reconciliations with a new peer. The second finds entries that were published after the
// first but before gossip with the peer started.
func (syncer *Syncer) OnConnect(p peer.ID) {
	syncer.listings.Delete(p)
	syncer.firstSync.onConnect(p)
	syncer.enqueue(syncJob{from: p})
	syncer.enqueueAfter(syncJob{from: p}, recompareDelay)
}

// Enqueue schedules a fetch of author's log, or of its new entries, from a peer.
func (syncer *Syncer) Enqueue(author ledger.AuthorID, from peer.ID) {
	syncer.enqueue(syncJob{author: author, from: from})
}

// enqueueAnywhere schedules c, with a random peer if it names none.
func (syncer *Syncer) enqueueAnywhere(c syncJob) {
	if c.from == "" {
		if connected := syncer.deps.Peers.MayAsk(peers.LogKey(c.author)); len(connected) > 0 {
			c.from = connected[rand.IntN(len(connected))]
		}
	}
	if c.from != "" {
		syncer.enqueue(c)
	}
}

func (syncer *Syncer) enqueue(c syncJob) {
	if syncer.Deferred.Has(c.author) {
		return
	}
	to := syncer.catchUps
	if c.author == "" {
		to = syncer.compares
	}
	if !to.add(c) {
		syncer.log.Debug("sync queue is full; job dropped", "author", c.author, "peer", c.from)
	}
}

// runWorkers processes the queue with the given number of goroutines until ctx is done.
func (syncer *Syncer) runWorkers(ctx context.Context, waiting *fairQueue, workers int) {
	var wg sync.WaitGroup
	for range workers {
		wg.Go(func() {
			for {
				c, done, err := waiting.take(ctx)
				if err != nil {
					return
				}
				syncer.process(ctx, c)
				done()
			}
		})
	}
	wg.Wait()
}

func (syncer *Syncer) process(ctx context.Context, c syncJob) {
	var err error
	from := syncer.pickPeer(c)
	if c.author == "" {
		err = syncer.compare(ctx, from)
	} else {
		before := syncer.LocalSize(ctx, c.author)
		if head, herr := syncer.deps.Ledger.Head(c.author); herr != nil || head.Size < c.size || c.size == 0 {
			err = syncer.fetchJob(ctx, c, from)
		}
		syncer.deps.Validator.AdoptCosignatures(ctx, c.author, c.signed)
		if c.size > 0 {
			syncer.Notices.OnLogStored(ctx, c.author)
		}
		if syncer.LocalSize(ctx, c.author) > before {
			c.tries = 0
		}
	}
	if err != nil && ctx.Err() == nil {
		syncer.log.Debug("not caught up", "peer", from, "author", c.author, "err", err)
	}
	if c.author != "" && ctx.Err() == nil {
		syncer.retryLater(c)
	}
}

// fetchJob fetches c's log from a peer. If the peer has left the log out, it falls back to the gossiped entry, and
// later to the DHT.
func (syncer *Syncer) fetchJob(ctx context.Context, c syncJob, from peer.ID) error {
	err := syncer.CatchUp(ctx, c.author, from)
	if api.IsNotFound(err) && c.gossip != nil {
		err = syncer.appendGossip(ctx, c.gossip, from)
	}
	if c.tries == lookupAfterTries && !errors.Is(err, api.ErrOverQuota) && syncer.LocalSize(ctx, c.author) < c.size {
		syncer.catchUpFromAll(ctx, c.author)
	}
	return err
}

// LocalSize returns how many entries of author's log are stored, including those of an unfinished download. It returns
// 0 on error.
func (syncer *Syncer) LocalSize(ctx context.Context, author ledger.AuthorID) uint64 {
	size, _, err := syncer.deps.Ledger.Reached(ctx, author)
	if err != nil {
		return 0
	}
	return size
}

// resumeLater schedules the rest of a partly fetched log, and reports whether author's log is partly fetched.
func (syncer *Syncer) resumeLater(author ledger.AuthorID, from peer.ID) bool {
	st, err := syncer.deps.Ledger.Staged(author)
	if err == nil {
		syncer.enqueueAfter(syncJob{author: author, from: from, size: st.Size + 1}, catchUpBackoff.Min)
	}
	return err == nil
}

// pickPeer returns the peer from which job c next tries to fetch its log. Attempts alternate between c.from and the
// connected peers, in order of reputation.
func (syncer *Syncer) pickPeer(c syncJob) peer.ID {
	if c.tries%2 == 0 {
		return c.from
	}
	ranked := syncer.deps.Reputation.Rank(reputation.Peer, peers.PeerStrings(syncer.deps.Peers.MayAsk(peers.LogKey(c.author))))
	if len(ranked) == 0 {
		return c.from
	}
	p, err := peer.Decode(ranked[c.tries/2%len(ranked)])
	if err != nil {
		return c.from
	}
	return p
}

// retryLater requeues c with backoff if the local log is still incomplete. The peer that forwarded the gossip may not
// have fetched the entries yet itself.
func (syncer *Syncer) retryLater(c syncJob) {
	head, err := syncer.deps.Ledger.Head(c.author)
	if err != nil && !api.IsNotFound(err) {
		return
	}
	if changes, err := syncer.deps.Ledger.KeyChanges(c.author); c.keys == 0 || err != nil || changes >= c.keys {
		if head.Size >= c.size || syncer.deps.Validator.IsFrozen(c.author) {
			return
		}
	}
	pause := catchUpBackoff.Delay(c.tries)
	if c.tries++; c.tries == maxCatchUpTries {
		return
	}
	syncer.enqueueAfter(c, pause)
}

func (syncer *Syncer) enqueueAfter(c syncJob, pause time.Duration) {
	if syncer.delayed.Add(1) > maxDelayedJobs {
		syncer.delayed.Add(-1)
		return
	}
	time.AfterFunc(pause, func() {
		syncer.delayed.Add(-1)
		syncer.enqueue(c)
	})
}

// compareLoop periodically reconciles logs with a random peer, to get entries that gossip missed.
func (syncer *Syncer) compareLoop(ctx context.Context) {
	tick := time.NewTicker(compareInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			syncer.enqueueAnywhere(syncJob{})
		}
	}
}

// maxDelayedJobs limits the sync jobs that wait for a retry. Further jobs are dropped; the next gossip message or
// connection creates them again.
const maxDelayedJobs = 1024

// fetchLogTimeout limits how long FetchLog and FetchRest search for a log that makes no progress.
const fetchLogTimeout = 10 * time.Second

// FetchRest asks connected peers and DHT providers for newer entries of a local log, and reports whether any of them
// answered.
func (syncer *Syncer) FetchRest(ctx context.Context, author ledger.AuthorID) bool {
	syncer.catchUpFrom(ctx, author, syncer.indexNodes) // the others may all have left the log out
	ctx, cancel := syncer.withFetchTimeout(ctx, Target{Author: author})
	defer cancel()
	var answered atomic.Bool
	syncer.deps.Peers.EachPeerOf(ctx, peers.LogKeys(author), func(p peer.ID) {
		if err := syncer.CatchUpIfAlive(ctx, author, p); err != nil && !api.IsNotFound(err) {
			syncer.log.Debug("cannot fetch a log", "author", author, "peer", p, "err", err)
			return
		}
		answered.Store(true)
	}, answered.Load)
	return answered.Load()
}
