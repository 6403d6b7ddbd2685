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
	maxVisits = 32 // in one round
	maxNamed  = 1024
	maxNested = 4 // names that lead to names
)

// errForeign: somebody answers there who is not of this network.
var errForeign = errors.New("it belongs to another network, or to none")

// joining is about addresses to join by that do not say whose they are, as the name of a
// service behind which nodes come and go. Each round looks the names up again and finds out
// who answers.
type joining struct {
	places []ma.Multiaddr

	mu    sync.Mutex
	named map[peer.ID]bool // whom the places led to, and those that the user named by id
}

// newJoining expects a validated configuration.
func newJoining(bootstrap []string) *joining {
	j := &joining{named: map[peer.ID]bool{}}
	for _, s := range bootstrap {
		if info, err := ParseAddr(s); err == nil {
			j.named[info.ID] = true
		} else if a, err := parsePlace(s); err == nil {
			j.places = append(j.places, a)
		}
	}
	return j
}

// parsePlace reads a multiaddr without a peer id, as /dns/seed.example/tcp/4747 or
// /dnsaddr/seed.example.
func parsePlace(s string) (ma.Multiaddr, error) {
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
	h.joining.mu.Lock()
	defer h.joining.mu.Unlock()
	return h.joining.named[id]
}

// Favour keeps the connections to a peer before those to others where there are too many.
func (h *Host) Favour(id peer.ID) { h.lib.ConnManager().TagPeer(id, "site", favoured) }

// favoured outweighs what the DHT and gossip say of a peer's use.
const favoured = 100

func (j *joining) name(id peer.ID, is bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !is {
		delete(j.named, id)
	} else if len(j.named) < maxNamed {
		j.named[id] = true
	}
}

// joinPlaces goes to the places while the node has few members.
func (h *Host) joinPlaces(ctx context.Context) error {
	if len(h.joining.places) == 0 {
		return nil
	}
	var b backoff
	for {
		lost := h.seen.lost.wait()
		if h.members() < enoughMembers && h.visitPlaces(ctx) > 0 {
			b = backoff{}
		}
		b.failed(time.Now())
		timer := time.NewTimer(time.Until(b.next))
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-lost:
			b = backoff{}
			timer.Reset(firstBackoff)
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

// visitPlaces connects to some of those who are there, and counts them.
func (h *Host) visitPlaces(ctx context.Context) (met int) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	var found []ma.Multiaddr
	fromDNS := map[string]bool{}
	for _, p := range h.joining.places {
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
	found = slices.DeleteFunc(ma.Unique(found), h.isOwnOrHere)
	mathrand.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
	var mu sync.Mutex
	var wg sync.WaitGroup
	slots := make(chan struct{}, maxDials)
	for _, a := range found[:min(len(found), maxVisits)] {
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			if h.members() >= enoughMembers {
				return
			}
			way := ByBootstrap
			if fromDNS[string(a.Bytes())] {
				way = ByDNS
			}
			if err := h.visit(ctx, a, way); err != nil {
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
	for range maxNested {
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

// isOwnOrHere tells addresses where there is nobody new: those of this node, and those of
// connected peers, who are named by that.
func (h *Host) isOwnOrHere(a ma.Multiaddr) bool {
	if own, err := h.lib.Network().InterfaceListenAddresses(); err == nil && ma.Contains(own, a) {
		return true
	}
	for _, id := range h.lib.Network().Peers() {
		if ma.Contains(h.lib.Peerstore().Addrs(id), a) && h.isMember(id) {
			h.joining.name(id, true)
			return true
		}
	}
	return false
}

// visit connects to whoever is at an address, which was found by a way, and stays if it is of
// this network.
func (h *Host) visit(ctx context.Context, a ma.Multiaddr, way Way) error {
	info, err := peer.AddrInfoFromP2pAddr(a)
	if err != nil { // it does not say who is there
		id, err := h.whoIsAt(ctx, a)
		if err != nil {
			return err
		}
		info = &peer.AddrInfo{ID: id, Addrs: []ma.Multiaddr{a}}
	}
	if info.ID == h.ID() {
		return errors.New("it is this node")
	}
	wasHere := h.lib.Network().Connectedness(info.ID) == network.Connected
	wasNamed := h.IsNamed(info.ID)
	if way != ByBitTorrent { // where strangers name each other
		h.joining.name(info.ID, true) // before it is told to have come
	}
	if err := h.connectBy(ctx, *info, way); err != nil {
		return &missedError{err}
	}
	if h.isMember(info.ID) {
		return nil
	}
	h.joining.name(info.ID, wasNamed)
	if wasHere && !h.hasDialled(info.ID) { // else it was dialled in the moment in which it was named
		return errForeign
	}
	return errors.Join(errForeign, h.Disconnect(info.ID))
}

// missedError is that a peer is known to be at an address, and could not be connected to this time.
type missedError struct{ error }

func (e *missedError) Unwrap() error { return e.error }

// whoIsAt asks for somebody who cannot be there: the refusal names who is.
func (h *Host) whoIsAt(ctx context.Context, a ma.Multiaddr) (peer.ID, error) {
	_, key, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return "", err
	}
	nobody, err := peer.IDFromPublicKey(key)
	if err != nil {
		return "", err
	}
	defer func() {
		h.lib.Peerstore().ClearAddrs(nobody)
		h.lib.Peerstore().RemovePeer(nobody)
	}()
	err = h.lib.Connect(ctx, peer.AddrInfo{ID: nobody, Addrs: []ma.Multiaddr{a}})
	var other sec.ErrPeerIDMismatch
	if errors.As(err, &other) {
		return other.Actual, nil
	}
	return "", oneLine(err)
}
