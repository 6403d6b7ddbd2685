package authorlog

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
)

// Copies of a data directory that are used in turn each go on where the other one
// stopped: before every word the peers are asked whether they have more of this author's
// log. Gossip brings an entry to all of them within a moment, so the first who answer
// are enough, and nobody waits for the others.

const (
	// quickCheckTTL is how long an answer counts: a word is asked about more than once.
	quickCheckTTL = 500 * time.Millisecond
	// quickCheckTimeout bounds the wait, glanceEnough the answers that end it.
	quickCheckTimeout   = 500 * time.Millisecond
	quickCheckResponses = 3
	// slowPeerCooldown is when a peer is waited for again that did not answer in time, or
	// said what was not true.
	slowPeerCooldown = 10 * time.Minute
)

// quickChecks is what is remembered of them.
type quickChecks struct {
	mu   sync.Mutex
	at   time.Time             // of the last
	slow map[peer.ID]time.Time // not waited for since then
}

// begin reports whether it is time to ask once more.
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

// quickResponse is what a peer answered.
type quickResponse struct {
	peer            peer.ID
	differs, hasLog bool
}

// quickCheck takes in what peers have more of this author's log. Who is late is heard all the
// same: then the next word waits until all were asked.
func (signer *Signer) quickCheck(ctx context.Context) error {
	if signer.deps.Net == nil || !signer.quickChecks.begin() {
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

// firstDifferingPeers asks peers, and gives those among the first to answer that have another log.
func (signer *Signer) firstDifferingPeers(ctx context.Context, asked []peer.ID, head ledger.Head) (more []peer.ID) {
	answers := make(chan quickResponse, len(asked))
	for _, p := range asked {
		go func() {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ownLogTimeout)
			defer cancel()
			began := time.Now()
			other, any := signer.peerHeadDiffers(ctx, p, head)
			if time.Since(began) > quickCheckTimeout {
				signer.quickChecks.markSlow(p)
			}
			answers <- quickResponse{p, other, any}
			if other {
				signer.deps.Witnesses.InvalidateOwnLog() // waits for the word that is being asked about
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
