package site

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// memberProofTimeout limits the handshake in which this node and a peer prove that they belong to the same site.
const memberProofTimeout = 10 * time.Second

// errNotMember means that a peer did not prove that it belongs to this node's site.
var errNotMember = errors.New("it is not a member of the site")

// Connected queues a handshake that checks whether the newly connected peer p belongs to this node's site. It does so
// only if p is on the local network, was configured by the user, or has passed the check before. Other peers learn
// nothing about the site.
func (s *Site) Connected(p peer.ID) {
	if s.members.site == "" || (!s.mayLearnSiteName(p) && !s.members.isKnown(p)) {
		return
	}
	select {
	case s.members.pending <- p:
	default: // queue full; discovery will find the peer again
	}
}

// Run finds and authenticates the other nodes of this node's site until ctx ends.
func (s *Site) Run(ctx context.Context) {
	if s.members.site == "" {
		return
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { s.runDiscovery(ctx) })
	wg.Go(func() { s.redialSilent(ctx) })
	wg.Go(func() { s.runDirectory(ctx) })
	if s.cfg.Zone != "" {
		wg.Go(func() { s.runZones(ctx) })
	}
	for {
		select {
		case p := <-s.members.pending:
			wg.Go(func() { s.handshakeWithRetry(ctx, p) }) // concurrent, so that a slow peer blocks no others
		case p := <-s.members.newcomers:
			wg.Go(func() { s.greet(ctx, p) })
		case <-ctx.Done():
			s.announceLeave(ctx)
			return
		}
	}
}

// handshakeWithRetry checks whether the new peer p knows the same site secret as this node, retrying a few times on
// errors.
func (s *Site) handshakeWithRetry(ctx context.Context, p peer.ID) {
	for pause := time.Second; pause < time.Minute; pause *= 4 {
		err := s.handshake(ctx, p)
		if err == nil || errors.Is(err, errNotMember) {
			return
		}
		s.log.Debug("site handshake failed", "peer", p, "err", err)
		if !retry.Sleep(ctx, pause) || !slices.Contains(s.deps.Net.Connected(), p) {
			return
		}
	}
}

// Disconnected stops treating p as a node of this site, until p proves again that it knows the site's shared secret.
func (s *Site) Disconnected(p peer.ID) {
	s.members.remove(p, s.deps.SiteNetwork.Card)
	s.permits.removePeer(p)
}

// mayLearnSiteName reports whether p may be sent the name of this node's site. With the name, p can warn that its own
// secret differs.
func (s *Site) mayLearnSiteName(p peer.ID) bool {
	return s.deps.SiteNetwork.IsNear(p) || s.deps.SiteNetwork.IsNamed(p)
}

// handshake has this node and p prove to each other that they know the site's shared secret. If p's proof is valid, p
// is recorded as a node of the site.
func (s *Site) handshake(ctx context.Context, p peer.ID) error {
	ctx, cancel := context.WithTimeout(ctx, memberProofTimeout)
	defer cancel()
	m := s.members
	q := proofRequest{Proof: m.key.proof(s.deps.Net.ID(), p)}
	if s.mayLearnSiteName(p) {
		q.Site = m.site
	}
	b, err := s.deps.Net.Request(ctx, p, peers.OpSite, peers.Encode(q))
	if err != nil {
		return err
	}
	a, err := decodeProofResponse(b)
	if err != nil {
		return err
	}
	if !m.key.verify(a.Proof, p, s.deps.Net.ID()) {
		return errNotMember
	}
	m.add(p)
	s.deps.SiteNetwork.Favour(p)
	return nil
}
