package store

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dgraph-io/badger/v4"
)

const peerPrefix = "peer/" // + peer id -> peerRecord

// Limits for the stored list of known peers.
const (
	maxPeers     = 1000
	maxPeerAddrs = 16
	maxAddr      = 256 // maximum length of a peer's multiaddr, in bytes

	// lastSeenGranularity is how stale a peer's last-seen time may get. It saves writes for peers that reconnect
	// often.
	lastSeenGranularity = time.Hour
)

// Peer is a previously connected peer and its addresses.
type Peer struct {
	ID    string    `json:"id"`
	Addrs []string  `json:"addrs"` // multiaddrs, best first; at most 16
	Seen  time.Time `json:"seen"`  // last seen, accurate to an hour
	// Visitor is true if the peer has only ever called in. It is nil if that is unknown, as for the peers that earlier
	// versions saved. A peer that is already saved never becomes a visitor.
	Visitor *bool `json:"visitor,omitempty"`
}

type peerRecord struct {
	Addrs []string  `json:"addrs"`
	Seen  time.Time `json:"seen"`
}

// Peer.Visitor is stored in Badger's user metadata, because the record's value is decoded strictly and takes no new
// fields.
const (
	metaUnknown byte = iota
	metaVisitor
	metaRegular
)

// SavePeers atomically adds or updates known peers, and keeps the 1,000 most recently seen. Invalid or oversized ids
// and addresses are skipped, because they come from the network.
func (s *Store) SavePeers(peers ...Peer) error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	return s.updateDisposable(func(txn *badger.Txn) error {
		known, err := allPeers(txn)
		if err != nil {
			return err
		}
		merged := make(map[string]Peer, len(known)+len(peers))
		for _, p := range known {
			merged[p.ID] = p
		}
		fresh := map[string]bool{}
		for _, p := range peers {
			p, ok := p.bounded()
			old, isSaved := merged[p.ID]
			isPromoted := p.isRegular() && !old.isRegular()
			if isSaved && !isPromoted {
				p.Visitor = old.Visitor
			}
			later := p.Seen.Sub(old.Seen)
			if later < -lastSeenGranularity { // old.Seen was recorded while the clock was ahead
				later = 0
			}
			isChanged := isPromoted || p.Seen.Before(old.Seen) || !slices.Equal(p.Addrs, old.Addrs)
			if ok && later >= 0 && (later > lastSeenGranularity || isChanged) {
				merged[p.ID], fresh[p.ID] = p, true
			}
		}
		return writePeers(txn, latest(merged), fresh)
	})
}

// writePeers updates the stored peers from peers, which lists the most recently seen first. Of the first maxPeers, it
// writes those whose IDs are in fresh, the set of new or changed peers. It deletes all peers beyond maxPeers.
func writePeers(txn *badger.Txn, peers []Peer, fresh map[string]bool) error {
	var errs []error
	for i, p := range peers {
		switch {
		case i >= maxPeers:
			errs = append(errs, txn.Delete([]byte(peerPrefix+p.ID)))
		case fresh[p.ID]:
			errs = append(errs, putPeer(txn, p))
		}
	}
	return errors.Join(errs...)
}

func putPeer(txn *badger.Txn, p Peer) error {
	b, err := json.Marshal(peerRecord{p.Addrs, p.Seen})
	if err != nil {
		return err
	}
	meta := metaUnknown
	if p.isRegular() {
		meta = metaRegular
	} else if p.Visitor != nil {
		meta = metaVisitor
	}
	return txn.SetEntry(badger.NewEntry([]byte(peerPrefix+p.ID), b).WithMeta(meta))
}

func (p Peer) isRegular() bool { return p.Visitor != nil && !*p.Visitor }

// bounded returns p without invalid, duplicate or excess addresses, and reports whether it can be stored.
func (p Peer) bounded() (Peer, bool) {
	var addrs []string
	for _, a := range p.Addrs {
		if a != "" && isPlainText(a, maxAddr) && !slices.Contains(addrs, a) && len(addrs) < maxPeerAddrs {
			addrs = append(addrs, a)
		}
	}
	p.Addrs, p.Seen = addrs, p.Seen.UTC().Truncate(time.Second)
	return p, p.ID != "" && isPlainText(p.ID, 128) && len(addrs) > 0
}

// Peers lists the peers seen before, the latest first.
func (s *Store) Peers() ([]Peer, error) {
	var peers []Peer
	err := s.view(func(txn *badger.Txn) (err error) {
		peers, err = allPeers(txn)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading peers: %w", err)
	}
	byID := make(map[string]Peer, len(peers))
	for _, p := range peers {
		byID[p.ID] = p
	}
	return latest(byID), nil
}

func allPeers(txn *badger.Txn) ([]Peer, error) {
	var peers []Peer
	for id, item := range each(txn, peerPrefix, "", true) {
		var r peerRecord
		if err := item.Value(func(b []byte) error { return decode(peerPrefix+id, b, &r) }); err != nil {
			return nil, err
		}
		p := Peer{ID: id, Addrs: r.Addrs, Seen: r.Seen}
		if meta := item.UserMeta(); meta != metaUnknown {
			p.Visitor = new(meta == metaVisitor)
		}
		peers = append(peers, p)
	}
	return peers, nil
}

func latest(byID map[string]Peer) []Peer {
	peers := make([]Peer, 0, len(byID))
	for _, p := range byID {
		peers = append(peers, p)
	}
	slices.SortFunc(peers, func(x, y Peer) int {
		return cmp.Or(y.Seen.Compare(x.Seen), cmp.Compare(x.ID, y.ID))
	})
	return peers
}
