package site

import (
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// absentMemberTTL is how long after the last contact a member is still reported as missed.
	absentMemberTTL = time.Hour
	// connectedContactAge is the assumed age of the last contact with a member that has a connection. Connections are
	// closed after about that much silence.
	connectedContactAge = time.Minute
	// New names are saved within directoryInterval, and times of contact within peers.FlushInterval.
	directoryInterval = 15 * time.Second
	// directoryKey holds a savedDirectory in the bucket store.Upstream.
	directoryKey = "site-members"
)

// A memberDirectory holds the members that this node has met or heard of. An entry grants nothing: only the handshake
// makes a peer trusted. It is safe for concurrent use.
type memberDirectory struct {
	hasNewNames atomic.Bool // since it was saved

	mu      sync.Mutex // makes updates atomic
	records *lru.LRU[peer.ID, memberRecord]
}

type memberRecord struct {
	Peer    peer.ID   `json:"peer"`
	Name    string    `json:"name,omitempty"`
	Joined  time.Time `json:"joined"`            // the earliest time at which it is known to have run
	Contact time.Time `json:"contact"`           // the latest such time
	Leaving bool      `json:"leaving,omitempty"` // at Contact, it had announced its shutdown

	route  route // by which it last answered
	roster roster
}

func (m memberRecord) member() api.SiteMember {
	return api.SiteMember{Peer: m.Peer.String(), Name: m.Name, LastContact: m.Contact.UTC().Truncate(time.Second)}
}

func newMemberDirectory() *memberDirectory {
	return &memberDirectory{records: lru.New[peer.ID, memberRecord](maxKnownPeers)}
}

// get returns the record of p, or an empty one.
func (d *memberDirectory) get(p peer.ID) memberRecord {
	if m, ok := d.records.Peek(p); ok {
		return m
	}
	return memberRecord{Peer: p}
}

func (d *memberDirectory) update(p peer.ID, change func(*memberRecord)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	m := d.get(p)
	change(&m)
	d.records.Set(p, m)
}

// setName records the untrusted machine name of p, unless it is empty.
func (d *memberDirectory) setName(p peer.ID, name string) {
	if name = peers.CleanText(name, MaxHostname); name != "" && name != d.get(p).Name {
		d.update(p, func(m *memberRecord) { m.Name = name })
		d.hasNewNames.Store(true)
	}
}

// noteContact records that p was running at the given time. The latest contact decides whether p is leaving.
func (d *memberDirectory) noteContact(p peer.ID, at time.Time, leaving bool) {
	d.update(p, func(m *memberRecord) {
		if m.Joined.IsZero() {
			m.Joined = at
		}
		if !at.Before(m.Contact) {
			m.Contact, m.Leaving = at, leaving
		}
	})
}

// noteConnected records that this node or another member has a connection to p.
func (d *memberDirectory) noteConnected(p peer.ID) {
	d.noteContact(p, time.Now().Add(-connectedContactAge), false)
}

// merge adds the entries of another member's roster, except self, and returns the connected ones.
func (d *memberDirectory) merge(entries []rosterEntry, self peer.ID) (connected []peer.ID) {
	for _, e := range entries {
		if e.Peer == self {
			continue
		}
		known := d.get(e.Peer)
		if known.Name == "" { // only a member itself changes its name
			d.setName(e.Peer, e.Name)
		}
		if e.Lost > 0 {
			d.noteContact(e.Peer, time.Now().Add(-e.Lost), e.Leaving)
		} else {
			connected = append(connected, known.Peer) // all rosters share one copy of the ID
		}
	}
	return connected
}

// recent returns the members with a contact within absentMemberTTL. It omits those that were replaced: another member
// with the same machine name joined after the last contact.
func (d *memberDirectory) recent() map[peer.ID]memberRecord {
	all, newest := maps.Collect(d.records.All()), map[string]memberRecord{}
	for _, m := range all {
		if m.Name != "" && m.Joined.After(newest[m.Name].Joined) {
			newest[m.Name] = m
		}
	}
	maps.DeleteFunc(all, func(p peer.ID, m memberRecord) bool {
		successor := newest[m.Name]
		return time.Since(m.Contact) > absentMemberTTL || (successor.Peer != p && !successor.Joined.Before(m.Contact))
	})
	return all
}

// savedDirectory lets a node name the members that are missing after its own restart.
type savedDirectory struct {
	Site    [sha256.Size]byte `json:"site"` // a hash of the DHT key, which changes with the site's name or secret
	Members []memberRecord    `json:"members"`
}

func (savedDirectory) Validate() error { return nil }

func (m *memberSet) load(from kv.Bucket) error {
	return from.View(func(tx kv.Txn) error {
		b, err := tx.Get(directoryKey)
		if errors.Is(err, kv.ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		saved, err := peers.DecodeMessage[savedDirectory](b)
		if saved.Site == sha256.Sum256(m.key.dhtKey[:]) {
			for _, record := range saved.Members {
				m.directory.records.Set(record.Peer, record)
			}
		}
		return err
	})
}

func (m *memberSet) save(to kv.Bucket) error {
	for _, p := range m.list() {
		m.directory.noteConnected(p)
	}
	saved := savedDirectory{sha256.Sum256(m.key.dhtKey[:]), slices.Collect(maps.Values(m.directory.recent()))}
	return to.Update(func(tx kv.Txn) error { return tx.Set(directoryKey, peers.Encode(saved)) })
}

// runDirectory asks connected members for missing names, because the first exchange may have failed. It saves the
// directory from time to time, and when ctx ends.
func (s *Site) runDirectory(ctx context.Context) {
	directory := s.members.directory
	for saved, running := time.Now(), true; running; {
		if running = retry.Sleep(ctx, directoryInterval); running {
			unnamed := slices.DeleteFunc(s.members.list(), func(p peer.ID) bool { return directory.get(p).Name != "" })
			peers.AskEach(unnamed, func(p peer.ID) (any, error) { return nil, s.exchangeNames(ctx, p) })
		}
		isDue := directory.hasNewNames.Swap(false) || !running || time.Since(saved) > peers.FlushInterval
		if !isDue || s.deps.Store == nil {
			continue
		}
		saved = time.Now()
		if err := s.members.save(s.deps.Store.Upstream()); err != nil {
			s.log.Warn("cannot save the members of the site", "err", err)
		}
	}
}
