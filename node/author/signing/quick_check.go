package signing

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
)

// Copies of a data directory may be used one after another, and each must continue where the last one stopped. So
// before every append, the signer asks peers whether they have newer entries of this author's log. Gossip reaches all
// peers quickly, so the first few responses are enough.

const (
	// quickCheckTTL is how long the signer reuses peers' answers on whether they have newer entries of this node's
	// log. One publish appends several times.
	quickCheckTTL = 500 * time.Millisecond
	// Before an append, peers are asked for newer entries of this node's log. The wait ends after quickCheckTimeout,
	// or once quickCheckResponses peers have responded.
	quickCheckTimeout   = 500 * time.Millisecond
	quickCheckResponses = 3
	// slowPeerCooldown is how long a peer is skipped when the node, before an append, asks for newer entries of its
	// own log. It applies to peers that exceeded quickCheckTimeout or gave a false answer.
	slowPeerCooldown = 10 * time.Minute
)

// quickChecks records when peers were last asked for newer entries of this node's log, and which peers to skip next
// time.
type quickChecks struct {
	mu   sync.Mutex
	at   time.Time             // when peers were last asked for newer entries of this node's log
	slow map[peer.ID]time.Time // when each peer last answered too slowly or falsely
}

// begin reports whether it is time to ask peers again for newer entries of this node's log. If so, it records the
// current time.
func (g *quickChecks) begin() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.at) < quickCheckTTL {
		return false
	}
	g.at = time.Now()
	maps.DeleteFunc(g.slow, func(_ peer.ID, since time.Time) bool { return time.Since(since) > slowPeerCooldown })
	return true
}

func (g *quickChecks) markSlow(p peer.ID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.slow == nil {
		g.slow = map[peer.ID]time.Time{}
	}
	g.slow[p] = time.Now()
}

func (g *quickChecks) isResponsive(p peer.ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, slow := g.slow[p]
	return !slow
}

// quickResponse says whether a peer has this node's log, and whether the peer's copy is ahead of the local one or
// conflicts with it.
type quickResponse struct {
	peer            peer.ID
	differs, hasLog bool
}

// quickCheck asks peers whether they have entries of this node's log that the local copy lacks, and fetches those
// entries. It waits at most quickCheckTimeout for answers. If a peer reports such entries after that, the next append
// first waits for a full check with peers and witnesses.
func (signer *Signer) quickCheck(ctx context.Context) error {
	if !signer.quickChecks.begin() {
		return nil
	}
	head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	if err != nil {
		return err
	}
	var asked []peer.ID
	for _, p := range signer.ownLogPeers() {
		if signer.quickChecks.isResponsive(p) {
			asked = append(asked, p)
		}
	}
	more := signer.firstDifferingPeers(ctx, asked, head)
	if len(more) == 0 {
		return nil
	}
	if err := signer.fetchOwnLog(ctx, more); err != nil {
		return err
	}
	return signer.reconcileKeys()
}

// firstDifferingPeers queries the given peers, and returns those among the first responders whose copy of this node's
// log is ahead of head or conflicts with it.
func (signer *Signer) firstDifferingPeers(ctx context.Context, asked []peer.ID, head ledger.Head) (more []peer.ID) {
	answers := make(chan quickResponse, len(asked))
	for _, p := range asked {
		go func() {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ownLogTimeout)
			defer cancel()
			began := time.Now()
			other, any, _ := signer.peerHeadDiffers(ctx, p, head)
			if time.Since(began) > quickCheckTimeout {
				signer.quickChecks.markSlow(p)
			}
			answers <- quickResponse{p, other, any}
			if other {
				signer.peerConflicts.Add(1) // the answer may come too late for the current check
			}
		}()
	}
	timer := time.NewTimer(quickCheckTimeout)
	defer timer.Stop()
	enough := 0
	for range asked {
		select {
		case a := <-answers:
			if a.differs {
				more = append(more, a.peer)
			}
			if a.hasLog {
				enough++
			}
			if enough == quickCheckResponses {
				return more
			}
		case <-timer.C:
			return more
		case <-ctx.Done():
			return more
		}
	}
	return more
}
