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
	// Secret is what all members know.
	Secret() []byte
	// Credentials are this node's key, and what it shows to those who have not heard of that key. Without a key
	// the node speaks to nobody.
	Credentials() (key ed25519.PrivateKey, shown []byte)
	// Admit is nil for the key of a member. The error's text is sent to the other end, which knows the secret.
	Admit(key ed25519.PublicKey, shown []byte) error
	// Heard is told what a member answered to a key of this node: why it refuses it, or "".
	Heard(own ed25519.PrivateKey, refusal string)
}

// ErrNotMember says that one end of a connection does not take the other for a member of its private network.
var ErrNotMember = errors.New("it does not take this node for a member")

// recheckInterval is how soon a membership that runs out ends its connections.
const recheckInterval = 2 * time.Second

// A authenticator asks for proofs on all roads, and remembers who gave which.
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

// newAuthenticator is nil for an open network.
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

// proofsOf are those of the peers that are connected, or are about to be.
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

// MemberKeys are the keys that the connected peers of a private network proved.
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

// MembersChanged has the peers cut off that Members no longer admits.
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
