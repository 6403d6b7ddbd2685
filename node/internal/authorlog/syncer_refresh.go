package authorlog

import (
	"context"
	"errors"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/reputation"
)

// Gossip brings what an author says within moments. Whoever misses something in a log
// that is here, as a tag that somebody just told of, asks once more before saying that
// it does not exist: the nodes that announce the log, which are the author's own, and
// the peers. Clients ask for signatures that nobody made at each pull, so the answer is
// remembered for a moment, and nobody waits again for an author's node that is away.

const (
	// refreshTTL is how long an answer counts.
	refreshTTL = 500 * time.Millisecond
	// refreshTimeout bounds the asking, connectedPeerTimeout that of peers who are connected.
	refreshTimeout       = 3 * time.Second
	connectedPeerTimeout = time.Second
	// unreachableTTL is how long nobody looks again for an author's node that did not answer.
	unreachableTTL = 30 * time.Second
	// maxRefreshStates bounds the authors remembered; one forgotten is asked for again.
	maxRefreshStates = 4096
)

// refreshState records the last attempt to get a log from its author's nodes.
type refreshState struct {
	at            time.Time // when the last asking began
	authorNodes   []peer.ID // the author's nodes that answered
	unreachableAt time.Time // when none did
}

// Refresh brings a log that is here up to what its author says now, as far as that can
// be known within a short time. It reports whether the log here is all that there is
// known to be; one that is not here is not.
func (syncer *Syncer) Refresh(ctx context.Context, author ledger.AuthorID) (whole bool, err error) {
	head, err := syncer.deps.Ledger.Head(author)
	if errdefs.IsNotFound(err) {
		return author == syncer.deps.Me.ID, nil
	}
	if err != nil || author == syncer.deps.Me.ID || syncer.deps.Net == nil {
		return err == nil, err
	}
	was, _ := syncer.refreshes.Get(author)
	now := time.Now()
	if now.Sub(was.at) >= refreshTTL {
		r := refresh{syncer: syncer, author: author, size: head.Size}
		got := r.run(ctx, was)
		if ctx.Err() != nil {
			return false, context.Cause(ctx)
		}
		if head, err = syncer.deps.Ledger.Head(author); err != nil || r.newest >= head.Size && !syncer.deps.Validator.IsFrozen(author) {
			return false, err
		}
		got.at = now
		syncer.refreshes.Set(author, got)
	}
	_, err = syncer.deps.Ledger.Staged(author)
	if errors.Is(err, ledger.ErrNotFound) {
		return true, nil
	}
	return false, err
}

// ProvenSize is the size of an author's log that a peer proves to be longer than here, or as
// long. Of two histories it convicts the author.
func (syncer *Syncer) ProvenSize(ctx context.Context, author ledger.AuthorID, from peer.ID) (uint64, error) {
	pull := LogFetch{Syncer: syncer, Author: author, From: from}
	newest, err := pull.requestHead(ctx)
	if err != nil {
		return 0, err
	}
	_, err = syncer.deps.Forks.Check(ctx, newest)
	var behind *ledger.Behind
	if errors.As(err, &behind) {
		return behind.Want, nil
	}
	if errdefs.IsForgery(err) {
		syncer.deps.Peers.Penalize(from, reputation.BadSignature)
	}
	return newest.Index + 1, err
}

// refresh is one asking.
type refresh struct {
	syncer *Syncer
	author ledger.AuthorID
	size   uint64 // of the log here when it began

	mu          sync.Mutex
	authorNodes []peer.ID // the author's nodes that answered
	newest      uint64    // index of the newest entry that a peer has, if it is not here
}

// run asks the author's nodes that answered before; if they do not, those that announce
// the log, and the peers.
func (r *refresh) run(ctx context.Context, was refreshState) refreshState {
	if len(was.authorNodes) > 0 {
		r.queryPeers(ctx, connectedPeerTimeout, staticPeers(was.authorNodes), nil)
		if len(r.authorNodes) > 0 {
			return refreshState{authorNodes: r.authorNodes}
		}
	}
	connected := peers.PeerStrings(r.syncer.deps.Net.Connected())
	connected = r.syncer.deps.Reputation.Rank(reputation.Peer, connected)[:min(len(connected), peers.MaxConnectedQueries)]
	if time.Since(was.unreachableAt) < unreachableTTL {
		r.queryPeers(ctx, connectedPeerTimeout, staticPeers(nil), connected)
		return refreshState{unreachableAt: was.unreachableAt}
	}
	r.queryPeers(ctx, refreshTimeout, r.providers, connected)
	if len(r.authorNodes) > 0 {
		return refreshState{authorNodes: r.authorNodes}
	}
	return refreshState{unreachableAt: time.Now()}
}

// peerSource gives peers as it finds them.
type peerSource func(ctx context.Context) iter.Seq[peer.ID]

func staticPeers(ids []peer.ID) peerSource {
	return func(context.Context) iter.Seq[peer.ID] { return slices.Values(ids) }
}

// providers are the nodes that announce the log, as they are found.
func (r *refresh) providers(ctx context.Context) iter.Seq[peer.ID] {
	return func(yield func(peer.ID) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		for info := range r.syncer.deps.Net.FindProviders(ctx, peers.LogKey(r.author), peers.MaxParallelQueries) {
			if info.ID != r.syncer.deps.Net.ID() && !yield(info.ID) {
				return
			}
		}
	}
}

// queryPeers asks peers how long the log is there, and brings what is longer. One answer of the
// author's nodes is enough.
func (r *refresh) queryPeers(ctx context.Context, within time.Duration, homes peerSource, others []string) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	asking, enough := context.WithCancel(ctx)
	defer enough()
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, s := range others {
		if p, err := peer.Decode(s); err == nil {
			wg.Go(func() { r.queryPeer(ctx, asking, p) })
		}
	}
	for p := range homes(asking) {
		wg.Go(func() {
			if r.queryPeer(ctx, asking, p) {
				r.mu.Lock()
				r.authorNodes = append(r.authorNodes, p)
				r.mu.Unlock()
				enough()
			}
		})
		if asking.Err() != nil {
			return
		}
	}
}

// queryPeer reports whether a peer answered, and the log here is as long now.
func (r *refresh) queryPeer(ctx, asking context.Context, p peer.ID) bool {
	pull := LogFetch{Syncer: r.syncer, Author: r.author, From: p}
	newest, err := pull.requestHead(asking)
	if err != nil {
		return false
	}
	if newest.Index < r.size {
		return true
	}
	if _, _, err := newest.Verify(); err != nil {
		r.syncer.deps.Peers.Penalize(p, reputation.BadSignature)
		return false
	}
	err = r.syncer.CatchUp(ctx, r.author, p)
	if head, herr := r.syncer.deps.Ledger.Head(r.author); herr == nil && newest.Index < head.Size {
		return true
	}
	r.syncer.log.Debug("log not refreshed", "author", r.author, "peer", p, "err", err)
	r.syncer.enqueue(syncJob{author: r.author, from: p, size: newest.Index + 1})
	r.mu.Lock()
	defer r.mu.Unlock()
	r.newest = max(r.newest, newest.Index)
	return false
}

// Watch brings a log up to what its author says now, and calls grown then and whenever there
// is more of it, until ctx ends.
func (syncer *Syncer) Watch(ctx context.Context, author ledger.AuthorID, grown func()) {
	if _, err := syncer.deps.Ledger.Head(author); errdefs.IsNotFound(err) {
		syncer.FetchLog(ctx, author)
	} else if _, err := syncer.Refresh(ctx, author); err != nil {
		syncer.log.Debug("what an author says by now is not known", "author", author, "err", err)
	}
	for size := uint64(0); ctx.Err() == nil; retry.Sleep(ctx, peers.LookupInterval) {
		if head, err := syncer.deps.Ledger.Head(author); err == nil && head.Size != size {
			size = head.Size
			grown()
		}
	}
}
