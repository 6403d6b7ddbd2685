package peers

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// AnnounceWait is how long publishing waits for the image to be announced to the network. After that, announcing
	// continues in the background. It is repeated each time the node starts.
	AnnounceWait = 10 * time.Second
)

// Evidence that an author misbehaved is gossiped in its stored form, on a separate topic. It is an evidence.Proof, or
// a ledger.Proved for an invalid state; no bytes decode as both. A node that missed the gossip catches up during log
// reconciliation, by asking peers for their frozen authors.

const (
	// MaxFrozen limits the authors in one response to OpFrozen, which lists those whose logs are frozen for
	// misbehaviour.
	MaxFrozen = 1024
)

// FlushInterval is how often the constantly changing reputation scores are saved. They are also saved at shutdown, and
// a crash loses only the changes since the last save.
const FlushInterval = 15 * time.Minute

// PeerSubject returns the key of a peer in package reputation.
func PeerSubject(p peer.ID) reputation.Subject {
	return reputation.Subject{Kind: reputation.Peer, ID: p.String()}
}

// AuthorSubject returns the key of an author in package reputation.
func AuthorSubject(a ledger.AuthorID) reputation.Subject {
	return reputation.Subject{Kind: reputation.Author, ID: string(a)}
}

// Penalize records misbehaviour in p's reputation.
func (ps *Peers) Penalize(p peer.ID, what reputation.Event) {
	ps.deps.Reputation.Observe(PeerSubject(p), what, 1)
}

// Credit credits p's reputation with verified bytes.
func (ps *Peers) Credit(p peer.ID, bytes int64) {
	ps.deps.Reputation.Observe(PeerSubject(p), reputation.Verified, bytes)
}

// Reward credits p's reputation with verified bytes, and records the latency of its response.
func (ps *Peers) Reward(p peer.ID, bytes int64, took time.Duration) {
	ps.Credit(p, bytes)
	ps.deps.Reputation.ObserveLatency(PeerSubject(p), took)
}

// ObserveSwarm records a BitTorrent event in a peer's reputation. from is a peer ID, or the host:port of an ordinary
// client.
func (ps *Peers) ObserveSwarm(from string, e swarmdefs.Event) {
	s := reputation.Subject{Kind: reputation.Peer, ID: from}
	switch e.Kind {
	case swarmdefs.Verified:
		ps.deps.Reputation.Observe(s, reputation.Verified, e.Bytes)
	case swarmdefs.BadPiece:
		ps.deps.Reputation.Observe(s, reputation.BadPiece, 1)
	case swarmdefs.BadInfo, swarmdefs.Garbage:
		ps.deps.Reputation.Observe(s, reputation.BrokenPromise, 1)
	case swarmdefs.Timeout, swarmdefs.Unreachable:
		ps.deps.Reputation.Observe(s, reputation.Timeout, 1)
	}
}

// PeerScore returns p's reputation score, which gossipsub uses as the application score.
func (ps *Peers) PeerScore(p peer.ID) float64 { return ps.deps.Reputation.Score(PeerSubject(p)) }

// Peers lists the connected and remembered peers, with their reputation scores and the reasons for them.
func (ps *Peers) Peers(context.Context) ([]api.PeerStatus, error) {
	var out []api.PeerStatus
	seen := map[string]bool{}
	for _, p := range ps.deps.Net.PeerInfos() {
		s := ps.deps.Reputation.Standing(PeerSubject(p.ID))
		p.Status.Score, p.Status.Reasons, p.Status.BytesFrom = s.Score, s.Reasons, s.LastDay
		seen[p.Status.ID] = true
		out = append(out, p.Status)
	}
	for _, s := range ps.deps.Reputation.Standings(reputation.Peer) {
		if !seen[s.ID] {
			out = append(out, api.PeerStatus{
				ID:        s.ID,
				Score:     s.Score,
				Reasons:   s.Reasons,
				LatencyMS: s.Latency.Seconds() * 1000,
				BytesFrom: s.LastDay,
			})
		}
	}
	for i := range out {
		out[i].BytesTo = ps.sent.lastDay(out[i].ID, time.Now())
	}
	return out, nil
}

// Connect connects to a peer by multiaddr.
func (ps *Peers) Connect(ctx context.Context, addr string) error {
	if _, err := peer.AddrInfoFromString(addr); err != nil {
		return fmt.Errorf("%w: %q is not an address that ends in /p2p/ID: %w", api.ErrBadRequest, addr, err)
	}
	if err := ps.deps.Net.Connect(ctx, addr); err != nil {
		return fmt.Errorf("connecting to %s: %w", addr, err)
	}
	return nil
}

const (
	// requestTimeout limits the round trip of Peers.Request.
	requestTimeout = 30 * time.Second
	// pingTimeout is shorter than QueryTimeout, so that a search can end before a silent peer is due again.
	pingTimeout = QueryTimeout - 2*LookupInterval
)

// Request sends one request to a peer and returns the response. It times out after requestTimeout.
func (ps *Peers) Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return ps.deps.Net.Request(ctx, to, op, req)
}

// A refusal is an error response from a peer, such as "busy".
type refusal interface {
	error
	Refusal()
}

// IsRefusal reports whether err is an error response from a peer, as opposed to no response.
func IsRefusal(err error) bool {
	_, ok := errors.AsType[refusal](err)
	return ok
}

// Ping returns nil if p responds to a request, even with a refusal. It dials p if necessary.
func (ps *Peers) Ping(ctx context.Context, p peer.ID) error {
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	_, err := ps.deps.Net.Request(ctx, p, OpTime, nil)
	if IsRefusal(err) {
		return nil
	}
	return err
}

// An Operation is the handler for one kind of request from peers.
type Operation struct {
	Name      string
	MaxAnswer int // maximum response size, in bytes
	Answer    func(ctx context.Context, from peer.ID, req []byte) ([]byte, error)
}
