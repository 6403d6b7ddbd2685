// Package members says who belongs to a private network. The list is in the founder's log (ledger.Member), and each
// other log says whose it is (ledger.Membership). Package p2p asks whose connections to take, and package logs whose
// entries.
//
// One record is in the bucket store.Storage:
//
//	members-seen -> {"KEY, base64":{"nodes":["PEER-ID",…],"seen":"TIME"},…}: whom this node was connected to
package members

import (
	"context"
	"crypto/ed25519"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/store"
)

// Config is what the list stands on.
type Config struct {
	Invitation Invitation
	Me         ledger.AuthorID // this node's author
	Called     string          // the network's name on this machine
	Left       bool            // this node has left, and keeps its images
	Store      *store.Store
	Ledger     *ledger.Ledger
	Now        func() time.Time
}

// Host is the node's place in the network.
type Host interface {
	MemberKeys() map[peer.ID]ed25519.PublicKey
	MembersChanged()
}

// Deps are the dependencies of [Members].
type Deps struct {
	Catalog *authorlog.Catalog
	Syncer  *authorlog.Syncer
	Signer  *authorlog.Signer
}

// Members is one private network as one node knows it. It implements p2p.Members and logs.MemberList.
type Members struct {
	cfg    Config
	log    *slog.Logger
	opened time.Time
	deps   Deps
	host   Host // nil offline
	// addresses are those that an invitation names.
	addresses func() []string

	invitation  atomic.Pointer[Invitation]
	left        atomic.Bool
	list        atomic.Pointer[memberList]
	credentials atomic.Pointer[[]byte]
	reloadMu    sync.Mutex // one reading of the list at a time, so that the newest stays

	mu      sync.Mutex
	changed chan struct{}               // closed and made anew when the list or refusal is another
	refusal string                      // the latest answer of a member
	offered map[ledger.AuthorID][]keyID // memberships in logs that are on their way here
	seen    map[string]presence
}

// Open reads the list, so that peers can be judged from the first connection on.
func Open(cfg Config, log *slog.Logger) (*Members, error) {
	m := &Members{cfg: cfg, opened: time.Now(), log: log.With("component", "members"), changed: make(chan struct{}), offered: map[ledger.AuthorID][]keyID{}}
	m.invitation.Store(&cfg.Invitation)
	m.left.Store(cfg.Left)
	if _, err := m.reload(); err != nil {
		return nil, err
	}
	return m, m.loadSeen()
}

// Attach has the logs heed the list. It is called before the node runs.
func (m *Members) Attach(deps Deps, host Host, addresses func() []string) error {
	m.deps, m.host, m.addresses = deps, host, addresses
	_, err := m.reload() // the index may have caught up meanwhile
	deps.Syncer.OnMembersChanged()
	return err
}

// Invitation is the one that this node joined by.
func (m *Members) Invitation() Invitation { return *m.invitation.Load() }

// Renew has this node go on with another invitation to the same network.
func (m *Members) Renew(i Invitation) error {
	m.invitation.Store(&i)
	m.left.Store(false)
	m.Heard(i.key, "")
	_, err := m.reload()
	return err
}

// Leave ends all connections, and takes no new ones.
func (m *Members) Leave() {
	m.left.Store(true)
	if m.host != nil {
		m.host.MembersChanged()
	}
}

// reload reports whether the list is another than before.
func (m *Members) reload() (changed bool, err error) {
	m.reloadMu.Lock()
	defer m.reloadMu.Unlock()
	i := m.Invitation()
	now, err := readList(m.cfg.Store, m.cfg.Ledger, i.Founder)
	if err != nil {
		return false, err
	}
	var shown []byte
	if own := now.member(i.publicKey()); own != nil {
		p, err := m.cfg.Ledger.Prove(context.Background(), i.Founder, own.entry)
		if err != nil {
			return false, err
		}
		shown = p.Encode()
	}
	m.credentials.Store(&shown)
	before := m.list.Swap(now)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.notify()
	return before == nil || !before.equal(now), nil
}

// notify wakes those who wait for news. The caller holds mu.
func (m *Members) notify() {
	close(m.changed)
	m.changed = make(chan struct{})
}

// OnEntries implements logs.MemberList.
func (m *Members) OnEntries(entries []*ledger.Entry) {
	founder := m.Invitation().Founder
	matters := func(e *ledger.Entry) bool {
		switch s := e.Statement.(type) {
		case *ledger.Attest:
			return s.Subject == ledger.MembersSubject
		case *ledger.Recover, *ledger.Revoke:
			return e.Author == founder
		}
		return false
	}
	if !slices.ContainsFunc(entries, matters) {
		return
	}
	changed, err := m.reload()
	if err != nil {
		m.log.Error("cannot read the list of members; the earlier one stays in use", "err", err)
	}
	if !changed {
		return
	}
	if m.host != nil {
		m.host.MembersChanged()
	}
	m.deps.Syncer.OnMembersChanged()
}

// namesTimeout is how long after its start a node may still lack the logs that say whose a name is.
const namesTimeout = 15 * time.Second

// AuthorOf implements logs.MemberList. A runner pulls as soon as its node serves, so in the first seconds a name waits
// for the list, and a listed member's name for that member's log.
func (m *Members) AuthorOf(name string) ledger.AuthorID {
	for {
		m.mu.Lock()
		changed, refusal := m.changed, m.refusal
		m.mu.Unlock()
		l, left := m.list.Load(), time.Until(m.opened.Add(namesTimeout))
		if id := l.authors[name]; id != "" || left <= 0 || m.host == nil || m.left.Load() || isPermanent(refusal) || !l.mayResolveLater(name) {
			return id
		}
		select {
		case <-changed:
		case <-time.After(left):
		}
	}
}

// Names implements logs.MemberList.
func (m *Members) Names() map[ledger.AuthorID]string { return m.list.Load().names }

// Prefix implements logs.MemberList.
func (m *Members) Prefix() string { return m.cfg.Called }

// IsMember implements logs.MemberList.
func (m *Members) IsMember(author ledger.AuthorID) bool {
	l := m.list.Load()
	return author == m.Invitation().Founder || slices.ContainsFunc(l.keysOf[author], func(key keyID) bool {
		listed := l.byKey[key]
		return listed != nil && !listed.Removed && !listed.ReadOnly
	})
}
