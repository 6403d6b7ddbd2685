package p2p

import (
	"context"
	"crypto/ed25519"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// Members says who belongs to a private network. Its methods are called from many goroutines.
type Members interface {
	// Secret returns the network's shared secret.
	Secret() []byte
	// Credentials returns this node's member key and the proof of membership for peers that do not know the key yet.
	// With a nil key, the node refuses all connections.
	Credentials() (key ed25519.PrivateKey, shown []byte)
	// Admit returns nil if key belongs to a member. shown is the proof of membership that the peer sent. The error
	// text is sent to the peer, which has proved that it knows the network's secret.
	Admit(key ed25519.PublicKey, shown []byte) error
	// Heard is called when another member has accepted or rejected this node's proof of membership. own is the key
	// that this node used. refusal is the reason for the rejection, or "" if the proof was accepted.
	Heard(own ed25519.PrivateKey, refusal string)
}

// ErrNotMember means that one end of a connection rejected the other as not a member of the private network.
var ErrNotMember = errors.New("the peer does not accept this node as a member")

// recheckInterval is how often connected peers are checked for expired memberships.
const recheckInterval = 2 * time.Second

// An authenticator demands membership proofs on every transport and remembers each peer's proof.
type authenticator struct {
	Members
	refused atomic.Uint64
	changed chan struct{}

	mu     sync.Mutex
	proofs map[peer.ID]memberProof
}

type memberProof struct {
	key         ed25519.PublicKey
	credentials []byte
	at          time.Time
}

// newAuthenticator returns an authenticator that checks peers' membership against m. It returns nil if m is nil, which
// means that the network is not private.
func newAuthenticator(m Members) *authenticator {
	if m == nil {
		return nil
	}
	return &authenticator{Members: m, changed: make(chan struct{}, 1), proofs: map[peer.ID]memberProof{}}
}

// hasLeft reports whether this node has left its private network.
func (d *authenticator) hasLeft() bool {
	if d == nil {
		return false
	}
	key, _ := d.Credentials()
	return key == nil
}

func (d *authenticator) admit(p peer.ID, key ed25519.PublicKey, shown []byte) error {
	if err := d.Admit(key, shown); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.proofs[p] = memberProof{key, shown, time.Now()}
	return nil
}

// proofsOf returns the membership proofs of the peers for which connected returns true. It deletes other peers' proofs
// once they are a minute old.
func (d *authenticator) proofsOf(connected func(peer.ID) bool) map[peer.ID]memberProof {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := map[peer.ID]memberProof{}
	for p, a := range d.proofs {
		if connected(p) {
			all[p] = a
		} else if time.Since(a.at) > time.Minute {
			delete(d.proofs, p)
		}
	}
	return all
}

// MemberKeys returns the verified member key of each connected peer in a private network.
func (h *Host) MemberKeys() map[peer.ID]ed25519.PublicKey {
	keys := map[peer.ID]ed25519.PublicKey{}
	if h.bans.auth != nil {
		for p, a := range h.bans.auth.proofsOf(h.hasConn) {
			keys[p] = a.key
		}
	}
	return keys
}

func (h *Host) hasConn(p peer.ID) bool { return len(h.base.Network().ConnsToPeer(p)) > 0 }

// MembersChanged triggers a check that disconnects the peers that Config.Members no longer admits.
func (h *Host) MembersChanged() {
	if h.bans.auth == nil {
		return
	}
	select {
	case h.bans.auth.changed <- struct{}{}:
	default:
	}
}

func (h *Host) recheckMembers(ctx context.Context) error {
	d := h.bans.auth
	tick := time.NewTicker(recheckInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-d.changed:
		case <-tick.C:
		}
		for p, a := range d.proofsOf(h.hasConn) {
			if err := d.Admit(a.key, a.credentials); err != nil {
				h.log.Info("disconnected a peer", "peer", p, "reason", err)
				_ = h.Disconnect(p) // the next round tries again
			}
		}
	}
}
