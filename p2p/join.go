package p2p

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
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
)

const (
	maxJoinDials = 32 // in one round
	maxNamed     = 1024
	maxDNSDepth  = 4 // names that lead to names
)

// errWrongNetwork: somebody answers there who is not of this network.
var errWrongNetwork = errors.New("it belongs to another network, or to none")

// joinState is about addresses to join by that do not say whose they are, as the name of a
// service behind which nodes come and go. Each round looks the names up again and finds out
// who answers.
type joinState struct {
	addrs []ma.Multiaddr

	mu    sync.Mutex
	named map[peer.ID]bool // whom the places led to, and those that the user named by id
}

// newJoinState expects a validated configuration.
func newJoinState(bootstrap []string) *joinState {
	j := &joinState{named: map[peer.ID]bool{}}
	for _, s := range bootstrap {
		if info, err := ParseAddr(s); err == nil {
			j.named[info.ID] = true
		} else if a, err := parseJoinAddr(s); err == nil {
			j.addrs = append(j.addrs, a)
		}
	}
	return j
}

// parseJoinAddr reads a multiaddr without a peer id, as /dns/seed.example/tcp/4747 or
// /dnsaddr/seed.example.
func parseJoinAddr(s string) (ma.Multiaddr, error) {
	a, err := ma.NewMultiaddr(s)
	if err != nil {
		return nil, fmt.Errorf("%w %q: %w", ErrBadAddress, s, err)
	}
	first, rest := ma.SplitFirst(a)
	_, noID := a.ValueForProtocol(ma.P_P2P)
	if noID == nil || first.Protocol().Code != ma.P_DNSADDR && len(rest) == 0 {
		return nil, fmt.Errorf("%w %q: use a host and a port", ErrBadAddress, s)
	}
	return a, nil
}

// IsNamed says whether the peer is one of those to join by.
func (h *Host) IsNamed(id peer.ID) bool {
	h.joinState.mu.Lock()
	defer h.joinState.mu.Unlock()
	return h.joinState.named[id]
}

// Favour keeps the connections to a peer before those to others where there are too many.
func (h *Host) Favour(id peer.ID) { h.base.ConnManager().TagPeer(id, "site", favouredWeight) }

// favouredWeight outweighs what the DHT and gossip say of a peer's use.
const favouredWeight = 100

func (j *joinState) setNamed(id peer.ID, is bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !is {
		delete(j.named, id)
	} else if len(j.named) < maxNamed {
		j.named[id] = true
	}
}

// joinLoop goes to the places while the node has few members.
func (h *Host) joinLoop(ctx context.Context) error {
	if len(h.joinState.addrs) == 0 {
		return nil
	}
	var b backoff
	for {
		lost := h.presence.lost.wait()
		if h.memberCount() < minMembers && h.dialJoinAddrs(ctx) > 0 {
			b = backoff{}
		}
		b.failed(time.Now())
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

// dialJoinAddrs connects to some of those who are there, and counts them.
func (h *Host) dialJoinAddrs(ctx context.Context) (met int) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	var found []ma.Multiaddr
	fromDNS := map[string]bool{}
	for _, p := range h.joinState.addrs {
		addrs, err := resolve(ctx, p)
		if err != nil {
			h.log.Debug("nobody to join by is found", "addr", p, "err", err)
		}
		found = append(found, addrs...)
		if first, _ := ma.SplitFirst(p); first.Protocol().Code == ma.P_DNSADDR {
			for _, a := range addrs {
				fromDNS[string(a.Bytes())] = true
			}
		}
	}
	found = slices.DeleteFunc(ma.Unique(found), h.isKnownJoinAddr)
	mathrand.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
	var mu sync.Mutex
	var wg sync.WaitGroup
	slots := make(chan struct{}, maxDials)
	for _, a := range found[:min(len(found), maxJoinDials)] {
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			if h.memberCount() >= minMembers {
				return
			}
			way := ByBootstrap
			if fromDNS[string(a.Bytes())] {
				way = ByDNS
			}
			if err := h.dialMember(ctx, a, way); err != nil {
				h.log.Debug("nobody to join by is reached", "addr", a, "err", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			met++
		})
	}
	wg.Wait()
	return met
}

// resolve gives the addresses that a name has now.
func resolve(ctx context.Context, a ma.Multiaddr) ([]ma.Multiaddr, error) {
	all := []ma.Multiaddr{a}
	for range maxDNSDepth {
		if !slices.ContainsFunc(all, madns.Matches) {
			return all, nil
		}
		var next []ma.Multiaddr
		var errs []error
		for _, a := range all {
			to, err := madns.DefaultResolver.Resolve(ctx, a)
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

// isKnownJoinAddr tells addresses where there is nobody new: those of this node, and those of
// connected peers, who are named by that.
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

// dialMember connects to whoever is at an address, which was found by a way, and stays if it is of
// this network.
func (h *Host) dialMember(ctx context.Context, a ma.Multiaddr, way Way) error {
	info, err := peer.AddrInfoFromP2pAddr(a)
	if err != nil { // it does not say who is there
		id, err := h.probePeerID(ctx, a)
		if err != nil {
			return err
		}
		info = &peer.AddrInfo{ID: id, Addrs: []ma.Multiaddr{a}}
	}
	if info.ID == h.ID() {
		return errors.New("it is this node")
	}
	wasHere := h.base.Network().Connectedness(info.ID) == network.Connected
	wasNamed := h.IsNamed(info.ID)
	if way != ByBitTorrent { // where strangers name each other
		h.joinState.setNamed(info.ID, true) // before it is told to have come
	}
	if err := h.connectBy(ctx, *info, way); err != nil {
		return &peerDialError{err}
	}
	if h.isMember(info.ID) {
		return nil
	}
	h.joinState.setNamed(info.ID, wasNamed)
	if wasHere && !h.hasDialled(info.ID) { // else it was dialled in the moment in which it was named
		return errWrongNetwork
	}
	return errors.Join(errWrongNetwork, h.Disconnect(info.ID))
}

// peerDialError is that a peer is known to be at an address, and could not be connected to this time.
type peerDialError struct{ error }

func (e *peerDialError) Unwrap() error { return e.error }

// probePeerID asks for somebody who cannot be there: the refusal names who is.
func (h *Host) probePeerID(ctx context.Context, a ma.Multiaddr) (peer.ID, error) {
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
	err = h.base.Connect(ctx, peer.AddrInfo{ID: nobody, Addrs: []ma.Multiaddr{a}})
	var other sec.ErrPeerIDMismatch
	if errors.As(err, &other) {
		return other.Actual, nil
	}
	return "", oneLine(err)
}
