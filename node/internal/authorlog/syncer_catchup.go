package authorlog

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// catchUpWorkers fetch logs, half of them at most from the same peer;
	// compareWorkers compare all logs with those of a peer, which takes long.
	catchUpWorkers = 4
	compareWorkers = 2
	// Bounds of what waits, for each peer and in peers.
	catchUpsPerPeer = 256
	comparesPerPeer = 2
	maxSources      = 256
	// maxCatchUpTries bounds the requests for a log that is known to be longer than the local copy.
	maxCatchUpTries = 8
	// compareInterval is how often the logs of some peer are compared with ours:
	// gossip is a hint, and now and then one is missed.
	compareInterval = time.Minute
	// recompareDelay is when a new peer takes part in gossip, at the latest.
	recompareDelay = 3 * time.Second
)

// catchUpBackoff spaces the attempts to catch up with one log.
var catchUpBackoff = retry.Backoff{Min: 50 * time.Millisecond, Max: 5 * time.Second}

// syncJob is a log, or with no author the list of all logs, to be had from a
// peer.
type syncJob struct {
	author ledger.AuthorID
	from   peer.ID
	size   uint64 // entries that the log is known to have
	signed []byte // a checkpoint with cosignatures to keep, if it becomes the newest
	tries  int    // so far
	keys   int    // changes of keys that the log is known to have, if there are more than here
}

// OnConnect is called for each new peer: its logs are compared with ours, and
// what is longer there is fetched. Gossip between the two begins only after
// that, and what was passed on in between is found by comparing again.
func (syncer *Syncer) OnConnect(p peer.ID) {
	syncer.enqueue(syncJob{from: p})
	syncer.enqueueAfter(syncJob{from: p}, recompareDelay)
}

// Enqueue has the log of an author brought from a peer, soon.
func (syncer *Syncer) Enqueue(author ledger.AuthorID, from peer.ID) {
	syncer.enqueue(syncJob{author: author, from: from})
}

func (syncer *Syncer) enqueue(c syncJob) {
	to := syncer.catchUps
	if c.author == "" {
		to = syncer.compares
	}
	if !to.add(c) {
		syncer.log.Debug("too many logs to catch up with, one is put off", "author", c.author, "peer", c.from)
	}
}

// runWorkers works off what waits, with so many workers, until ctx ends.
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
		before := syncer.localSize(ctx, c.author)
		if head, herr := syncer.deps.Ledger.Head(c.author); herr != nil || head.Size < c.size {
			err = syncer.CatchUp(ctx, c.author, from)
		}
		syncer.deps.Validator.AdoptCosignatures(ctx, c.author, c.signed)
		if syncer.localSize(ctx, c.author) > before {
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

// localSize is how far a log reaches here, 0 when that cannot be told.
func (syncer *Syncer) localSize(ctx context.Context, author ledger.AuthorID) uint64 {
	size, _, err := syncer.deps.Ledger.Reached(ctx, author)
	if err != nil {
		return 0
	}
	return size
}

// resumeLater goes on, soon and with whoever there is, with a log of which only
// some could be had.
func (syncer *Syncer) resumeLater(author ledger.AuthorID, from peer.ID) bool {
	st, err := syncer.deps.Ledger.Staged(author)
	if err == nil {
		syncer.enqueueAfter(syncJob{author: author, from: from, size: st.Size + 1}, catchUpBackoff.Min)
	}
	return err == nil
}

// pickPeer is whom to ask: who passed the news on, and from the second time on,
// one after the other, one of the other peers.
func (syncer *Syncer) pickPeer(c syncJob) peer.ID {
	if c.tries%2 == 0 {
		return c.from
	}
	ranked := syncer.deps.Reputation.Rank(reputation.Peer, peers.PeerStrings(syncer.deps.Net.Connected()))
	if len(ranked) == 0 {
		return c.from
	}
	p, err := peer.Decode(ranked[c.tries/2%len(ranked)])
	if err != nil {
		return c.from
	}
	return p
}

// retryLater asks again for a log that is still shorter here than it is known to
// be. Whoever passes news on may not have caught up with it yet.
func (syncer *Syncer) retryLater(c syncJob) {
	head, err := syncer.deps.Ledger.Head(c.author)
	if err != nil && !errdefs.IsNotFound(err) {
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
	if syncer.delayed.Add(1) > maxCatchUps {
		syncer.delayed.Add(-1)
		return
	}
	time.AfterFunc(pause, func() {
		syncer.delayed.Add(-1)
		syncer.enqueue(c)
	})
}

// compareLoop compares logs with one peer after the other, so that what
// gossip did not bring comes all the same.
func (syncer *Syncer) compareLoop(ctx context.Context) {
	tick := time.NewTicker(compareInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			if peers := syncer.deps.Net.Connected(); len(peers) > 0 {
				syncer.enqueue(syncJob{from: peers[rand.IntN(len(peers))]})
			}
		}
	}
}

// maxCatchUps bounds the catch-ups that wait to be tried again; a hint beyond it
// is dropped, and the next gossip or connection asks again.
const maxCatchUps = 1024

// fetchLogTimeout bounds the search for a log that nobody here has heard of.
const fetchLogTimeout = 10 * time.Second

// FetchRest asks peers, and those who announce it, for more of a log that is here, and
// reports whether anybody answered.
func (syncer *Syncer) FetchRest(ctx context.Context, author ledger.AuthorID) bool {
	ctx, cancel := context.WithTimeout(ctx, fetchLogTimeout)
	defer cancel()
	var answered atomic.Bool
	syncer.deps.Peers.EachPeer(ctx, peers.LogKey(author), func(p peer.ID) {
		if err := syncer.CatchUp(ctx, author, p); err != nil && !errdefs.IsNotFound(err) {
			syncer.log.Debug("log not brought", "author", author, "peer", p, "err", err)
			return
		}
		answered.Store(true)
	}, answered.Load)
	return answered.Load()
}

// FetchLog asks peers for a log that is not here, and reports whether it is now.
func (syncer *Syncer) FetchLog(ctx context.Context, author ledger.AuthorID) bool {
	if syncer.deps.Net == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, fetchLogTimeout)
	defer cancel()
	syncer.deps.Peers.EachPeer(ctx, peers.LogKey(author), func(p peer.ID) {
		if err := syncer.CatchUp(ctx, author, p); err != nil {
			syncer.log.Debug("log not brought", "author", author, "peer", p, "err", err)
		}
		if _, err := syncer.deps.Ledger.Head(author); err == nil {
			cancel()
		}
	}, nil)
	_, err := syncer.deps.Ledger.Head(author)
	return err == nil
}
