package p2p

import (
	"errors"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/core/record"
)

const (
	// MaxCard is the maximum size of a signed peer record in bytes.
	MaxCard = 2 << 10
	// maxPeerRecordAddrs limits the addresses accepted from one peer record.
	maxPeerRecordAddrs = 16
	// peerRecordTTL is how long the addresses from a forwarded peer record are kept.
	peerRecordTTL = 10 * time.Minute
)

// ErrBadCard means that a peer record is malformed, not signed by its peer, or has no usable address.
var ErrBadCard = errors.New("invalid peer record")

// storePeerRecord keeps the signed peer record from identify for as long as the peer's addresses are kept.
func (h *Host) storePeerRecord(env *record.Envelope) {
	if addrBook, ok := peerstore.GetCertifiedAddrBook(h.base.Peerstore()); ok && env != nil {
		if _, err := addrBook.ConsumePeerRecord(env, peerstore.RecentlyConnectedAddrTTL); err != nil {
			h.log.Debug("cannot store a peer record", "err", err)
		}
	}
}

// Card returns a peer's signed peer record (libp2p RFC 0002 and 0003), which other nodes can pass to Meet. It returns
// nil if there is none or it exceeds MaxCard.
func (h *Host) Card(id peer.ID) []byte {
	addrBook, ok := peerstore.GetCertifiedAddrBook(h.base.Peerstore())
	if !ok {
		return nil
	}
	env := addrBook.GetPeerRecord(id)
	if env == nil {
		return nil
	}
	b, err := env.Marshal()
	if err != nil || len(b) > MaxCard {
		return nil
	}
	return b
}

// Meet verifies a forwarded peer record (see Card) and stores its addresses for some minutes, filtered like addresses
// from the DHT. It does not dial, but earlier failures no longer hold back the next dial.
func (h *Host) Meet(id peer.ID, card []byte) error {
	if id == h.ID() {
		return errors.New("the peer record is this node's own")
	}
	if h.base.Network().Connectedness(id) == network.Connected {
		return nil // the addresses are known, and large swarms repeat introductions often
	}
	rec, err := parsePeerRecord(id, card)
	if err != nil {
		return err
	}
	h.clearBackoff(id)
	addrs := h.policy.filterRemote(rec.Addrs)
	if len(addrs) == 0 {
		return fmt.Errorf("%w: none of its addresses is usable here", ErrBadCard)
	}
	h.base.Peerstore().AddAddrs(id, addrs[:min(len(addrs), maxPeerRecordAddrs)], peerRecordTTL)
	return nil
}

func parsePeerRecord(id peer.ID, card []byte) (*peer.PeerRecord, error) {
	if len(card) > MaxCard {
		return nil, fmt.Errorf("%w: %d bytes", ErrBadCard, len(card))
	}
	var rec peer.PeerRecord
	env, err := record.ConsumeTypedEnvelope(card, &rec)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadCard, err)
	}
	if rec.PeerID != id || !id.MatchesPublicKey(env.PublicKey) {
		return nil, fmt.Errorf("%w: it belongs to another peer", ErrBadCard)
	}
	return &rec, nil
}
