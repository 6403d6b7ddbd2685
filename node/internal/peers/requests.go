package peers

import (
	"context"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// announceWait is how long a publish waits for the network; the rest of the
	// announcement goes on behind it and is repeated at each start.
	AnnounceWait = 10 * time.Second
)

// What proves a fault is gossiped on a topic of its own as it is kept, in one of
// two encodings that no bytes have in common: evidence.Proof, or ledger.Proved
// for a wrong state. Who missed it asks, whenever logs are compared, for the
// authors that are frozen elsewhere.

const (
	// maxFrozen bounds the authors in one answer of OpFrozen.
	MaxFrozen = 1024
)

// FlushInterval is how often reputation is written to the store. It changes all the time,
// a stop writes it too, and what a crash loses are observations.
const FlushInterval = 15 * time.Minute

// PeerSubject is a peer as reputation knows it.
func PeerSubject(p peer.ID) reputation.Subject {
	return reputation.Subject{Kind: reputation.Peer, ID: p.String()}
}

// AuthorSubject is an author as reputation knows it.
func AuthorSubject(a ledger.AuthorID) reputation.Subject {
	return reputation.Subject{Kind: reputation.Author, ID: string(a)}
}

// Penalize remembers what a peer did wrong.
func (ps *Peers) Penalize(p peer.ID, what reputation.Event) {
	ps.deps.Reputation.Observe(PeerSubject(p), what, 1)
}

// Reward remembers what a peer did well.
func (ps *Peers) Reward(p peer.ID, bytes int64, took time.Duration) {
	ps.deps.Reputation.Observe(PeerSubject(p), reputation.Verified, bytes)
	ps.deps.Reputation.ObserveLatency(PeerSubject(p), took)
}

// ObserveSwarm takes what the swarm saw of a peer (a peer id, or host:port of an
// ordinary client).
func (ps *Peers) ObserveSwarm(from string, e swarm.Event) {
	s := reputation.Subject{Kind: reputation.Peer, ID: from}
	switch e.Kind {
	case swarm.Verified:
		ps.deps.Reputation.Observe(s, reputation.Verified, e.Bytes)
	case swarm.BadPiece:
		ps.deps.Reputation.Observe(s, reputation.BadPiece, 1)
	case swarm.BadInfo, swarm.Garbage:
		ps.deps.Reputation.Observe(s, reputation.BrokenPromise, 1)
	case swarm.Timeout, swarm.Unreachable:
		ps.deps.Reputation.Observe(s, reputation.Timeout, 1)
	}
}

// PeerScore is what gossipsub asks for.
func (ps *Peers) PeerScore(p peer.ID) float64 { return ps.deps.Reputation.Score(PeerSubject(p)) }

// Peers lists the peers connected or remembered, with what this node thinks of
// them and why.
func (ps *Peers) Peers(context.Context) ([]PeerStatus, error) {
	var out []PeerStatus
	seen := map[string]bool{}
	if ps.deps.Net != nil {
		for _, p := range ps.deps.Net.PeerInfos() {
			s := ps.deps.Reputation.Standing(PeerSubject(p.ID))
			p.Status.Score, p.Status.Reasons, p.Status.BytesFrom = s.Score, s.Reasons, s.LastDay
			seen[p.Status.ID] = true
			out = append(out, p.Status)
		}
	}
	for _, s := range ps.deps.Reputation.Standings(reputation.Peer) {
		if !seen[s.ID] {
			out = append(out, PeerStatus{ID: s.ID, Score: s.Score, Reasons: s.Reasons, LatencyMS: s.Latency.Seconds() * 1000, BytesFrom: s.LastDay})
		}
	}
	return out, nil
}

// Connect connects to a peer by multiaddr.
func (ps *Peers) Connect(ctx context.Context, addr string) error {
	if ps.deps.Net == nil {
		return errdefs.ErrOffline
	}
	if _, err := peer.AddrInfoFromString(addr); err != nil {
		return fmt.Errorf("%w: %q is not an address that ends in /p2p/ID: %w", errdefs.ErrBadRequest, addr, err)
	}
	if err := ps.deps.Net.Connect(ctx, addr); err != nil {
		return fmt.Errorf("connecting to %s: %w", addr, err)
	}
	return nil
}

const (
	// requestTimeout bounds one question and its answer.
	requestTimeout = 30 * time.Second
)

// Request asks a peer one question.
func (ps *Peers) Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return ps.deps.Net.Request(ctx, to, op, req)
}

// Operation answers one request of the direct protocol.
type Operation struct {
	Name      string
	MaxAnswer int // bytes
	Answer    func(ctx context.Context, from peer.ID, req []byte) ([]byte, error)
}
