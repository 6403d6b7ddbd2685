package p2p

import (
	"context"
	"crypto/rand"
	"errors"
	mathrand "math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	ma "github.com/multiformats/go-multiaddr"
	madns "github.com/multiformats/go-multiaddr-dns"

	"github.com/dockchains/dockchain/p2p/peeraddr"
)

const (
	maxJoinDials = 32 // most bootstrap addresses dialled in one attempt to join the network
	maxNamed     = 1024
	maxDNSDepth  = 4 // most levels of nested DNS names that are resolved in a bootstrap address

	// dnsGracePeriod is how long after its start a node retries unresolved bootstrap names every two seconds. A new
	// machine reaches the DNS of its cluster only once its network plugin runs.
	dnsGracePeriod = 10 * time.Minute
)

// errWrongNetwork means that the dialled peer is not a member of this network.
var errWrongNetwork = errors.New("it belongs to another network, or to none")

// joinState holds the bootstrap addresses that have no peer ID, such as the DNS name of a service with changing nodes.
// Every join round resolves them again and discovers the peer IDs.
type joinState struct {
	addrs []ma.Multiaddr

	mu    sync.Mutex
	named map[peer.ID]bool // bootstrap peers, configured by ID or found at a bootstrap address
}

// newJoinState returns the joinState for the given bootstrap multiaddrs, which must already be validated.
func newJoinState(bootstrap []string) *joinState {
	j := &joinState{named: map[peer.ID]bool{}}
	for _, s := range bootstrap {
		if info, err := peeraddr.Parse(s); err == nil {
			j.named[info.ID] = true
		} else if a, err := peeraddr.ParseWithoutID(s); err == nil {
			j.addrs = append(j.addrs, a)
		}
	}
	return j
}

// IsNamed reports whether id is a bootstrap peer, configured by ID or found at a bootstrap address.
func (h *Host) IsNamed(id peer.ID) bool {
	h.joinState.mu.Lock()
	defer h.joinState.mu.Unlock()
	return h.joinState.named[id]
}

// Favour keeps the connections to a peer open while they are idle, and prefers them when there are too many.
// It marks the peer as a member of this node's site.
func (h *Host) Favour(id peer.ID) {
	wasVisitor, wasOutside := h.IsVisitor(id), h.IsOutside(id)
	h.base.ConnManager().TagPeer(id, favouredTag, favouredWeight)
	if wasVisitor {
		h.remember(id)
	}
	if wasOutside != h.IsOutside(id) {
		h.updateCensus()
	}
}

func (h *Host) isFavoured(id peer.ID) bool {
	info := h.base.ConnManager().GetTagInfo(id)
	return info != nil && info.Tags[favouredTag] > 0
}

// favouredWeight is a connection manager tag value that outweighs the tags of the DHT and gossip.
const favouredWeight = 100

const favouredTag = "site"

func (j *joinState) setNamed(id peer.ID, is bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !is {
		delete(j.named, id)
	} else if len(j.named) < maxNamed {
		j.named[id] = true
	}
}

// joinLoop dials the bootstrap addresses that have no peer ID, while needsJoin holds.
func (h *Host) joinLoop(ctx context.Context) error {
	if len(h.joinAddrs()) == 0 {
		return nil
	}
	var b backoff
	started := time.Now()
	for {
		lost := h.presence.lost.wait()
		var round joinRound
		if c := h.census(); h.needsJoin(c) && c.hasTurn(b.attempts) {
			round = h.dialJoinAddrs(ctx)
		}
		h.firstDials.triedJoinAddrs.Store(true)
		b = round.nextBackoff(b, time.Since(started))
		timer := time.NewTimer(time.Until(b.next))
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-lost:
			b = backoff{}
			timer.Reset(minBackoff)
			select {
			case <-ctx.Done():
			case <-timer.C:
			}
		}
		timer.Stop()
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

// needsJoin reports whether the node has too few peers, or is isolated and has no bootstrap peer beyond its subnets.
// One is enough, because a bootstrap name may list every node of a cluster.
func (h *Host) needsJoin(c census) bool {
	return c.hasFew() || (c.isIsolated() && !slices.ContainsFunc(h.base.Network().Conns(), func(conn network.Conn) bool {
		return h.IsNamed(conn.RemotePeer()) && h.isOffLink(conn.RemoteMultiaddr())
	}))
}

// joinAddrs returns the bootstrap addresses without a peer ID, and those with this node's ID, where a copy may run.
func (h *Host) joinAddrs() []ma.Multiaddr {
	addrs := slices.Clone(h.joinState.addrs)
	for _, s := range h.cfg.Bootstrap {
		if info, err := peeraddr.Parse(s); err == nil && info.ID == h.ID() {
			own, _ := peer.AddrInfoToP2pAddrs(&info) // the ID is valid
			addrs = append(addrs, own...)
		}
	}
	return addrs
}

// A joinRound is the result of dialling the bootstrap addresses that have no peer ID.
type joinRound struct {
	met        int  // peers of this network that were reached
	unresolved bool // DNS returned no address for any of them
}

// nextBackoff returns when to start the round after r. b is the backoff before r.
func (r joinRound) nextBackoff(b backoff, uptime time.Duration) backoff {
	switch {
	case r.met > 0:
		b = backoff{}
	case r.unresolved && uptime < dnsGracePeriod:
		b.delay = min(b.delay, minBackoff)
	}
	b.failed(time.Now(), maxBackoff)
	return b
}

// dialJoinAddrs resolves the bootstrap addresses that have no peer ID, and dials a random subset.
func (h *Host) dialJoinAddrs(ctx context.Context) (round joinRound) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	var found []ma.Multiaddr
	fromDNS := map[string]bool{}
	for _, p := range h.joinAddrs() {
		addrs, err := resolve(ctx, dnsResolver(h.cfg.Sockets), p)
		if err != nil {
			h.log.Debug("cannot resolve a bootstrap address", "addr", p, "err", err)
		}
		found = append(found, addrs...)
		if first, _ := ma.SplitFirst(p); first.Protocol().Code == ma.P_DNSADDR {
			for _, a := range addrs {
				fromDNS[string(a.Bytes())] = true
			}
		}
	}
	round.unresolved = len(found) == 0
	found = slices.DeleteFunc(ma.Unique(found), h.isKnownJoinAddr)
	mathrand.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
	var mu sync.Mutex
	var wg sync.WaitGroup
	slots := make(chan struct{}, maxDials)
	for _, a := range found[:min(len(found), maxJoinDials)] {
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			if c := h.census(); !h.needsJoin(c) || (c.isIsolated() && !h.isOffLink(a)) {
				return
			}
			way := ByBootstrap
			if fromDNS[string(a.Bytes())] {
				way = ByDNS
			}
			h.gate.permit(peer.AddrInfo{Addrs: []ma.Multiaddr{a}}, bootstrapPermit)
			if err := h.dialMember(ctx, a, way); err != nil {
				h.log.Debug("cannot reach a bootstrap address", "addr", a, "err", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			round.met++
		})
	}
	wg.Wait()
	return round
}

// resolve recursively resolves the DNS names in a.
func resolve(ctx context.Context, dns *madns.Resolver, a ma.Multiaddr) ([]ma.Multiaddr, error) {
	all := []ma.Multiaddr{a}
	for range maxDNSDepth {
		if !slices.ContainsFunc(all, madns.Matches) {
			return all, nil
		}
		var next []ma.Multiaddr
		var errs []error
		for _, a := range all {
			to, err := dns.Resolve(ctx, a)
			next, errs = append(next, to...), append(errs, err)
			if len(next) > maxNamed {
				break
			}
		}
		if all = next; len(all) == 0 {
			return nil, errors.Join(errs...)
		}
	}
	return slices.DeleteFunc(all, madns.Matches), nil
}

// isKnownJoinAddr reports whether a is the address of this node or of a connected peer of this network. It marks such
// a peer as a bootstrap peer.
func (h *Host) isKnownJoinAddr(a ma.Multiaddr) bool {
	if own, err := h.base.Network().InterfaceListenAddresses(); err == nil && ma.Contains(own, a) {
		return true
	}
	for _, id := range h.base.Network().Peers() {
		if ma.Contains(h.base.Peerstore().Addrs(id), a) && h.isMember(id) {
			h.joinState.setNamed(id, true)
			return true
		}
	}
	return false
}

// dialMember connects to the peer at a, and disconnects if the peer belongs to another network. way is how the address
// was discovered.
func (h *Host) dialMember(ctx context.Context, a ma.Multiaddr, way Way) error {
	info, err := peer.AddrInfoFromP2pAddr(a)
	if err != nil { // the address has no peer ID
		id, err := h.probePeerID(ctx, a)
		if err != nil {
			return err
		}
		info = &peer.AddrInfo{ID: id, Addrs: []ma.Multiaddr{a}}
	}
	if info.ID == h.ID() {
		if way != ByBitTorrent { // that DHT lists this node itself
			h.checkCopyAt(ctx, info.Addrs)
		}
		return errors.New("it is this node")
	}
	wasHere := h.base.Network().Connectedness(info.ID) == network.Connected
	wasNamed := h.IsNamed(info.ID)
	if way != ByBitTorrent { // anyone can announce in the BitTorrent DHT
		h.joinState.setNamed(info.ID, true) // must precede the peer's join event
	}
	if err := h.connectBy(ctx, *info, way); err != nil {
		return &peerDialError{err}
	}
	if isMember := h.confirmMember(ctx, info.ID); isMember {
		return nil
	}
	h.joinState.setNamed(info.ID, wasNamed)
	if wasHere && !h.hasDialled(info.ID) { // keep a connection that the peer opened earlier
		return errWrongNetwork
	}
	return errors.Join(errWrongNetwork, h.Disconnect(info.ID))
}

// confirmMember is isMember for a connected peer, but asks one that has not listed this network's protocols. libp2p
// updates that list in the background, so it may be incomplete just after the peer's start.
func (h *Host) confirmMember(ctx context.Context, id peer.ID) bool {
	if h.isMember(id) {
		return true
	}
	stream, err := h.base.NewStream(network.WithNoDial(allowRelay(ctx, "join"), "join"), id, h.syncProto)
	if err == nil {
		_ = stream.Reset() // only the negotiation mattered
	}
	return err == nil
}

// peerDialError means that the peer at an address was identified, but connecting to it failed.
type peerDialError struct{ error }

func (e *peerDialError) Unwrap() error { return e.error }

// probePeerID discovers the peer ID at an address. It dials a random ID and takes the real ID from the mismatch error.
func (h *Host) probePeerID(ctx context.Context, addrs ...ma.Multiaddr) (peer.ID, error) {
	_, key, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return "", err
	}
	nobody, err := peer.IDFromPublicKey(key)
	if err != nil {
		return "", err
	}
	defer func() {
		h.base.Peerstore().ClearAddrs(nobody)
		h.base.Peerstore().RemovePeer(nobody)
	}()
	h.unblockInOutage()
	err = h.base.Connect(ctx, peer.AddrInfo{ID: nobody, Addrs: addrs})
	var other sec.ErrPeerIDMismatch
	if errors.As(err, &other) {
		return other.Actual, nil
	}
	return "", oneLine(err)
}
