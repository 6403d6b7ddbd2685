// Package members decides who belongs to a private network.
//
// The founder's log lists the members' keys (ledger.Member), and every other log proves which key it belongs to
// (ledger.Membership). A [List] reads both, and decides which connections and log entries the node accepts.
// A [Service] invites and removes members, and reports their status.
//
// The package keeps one record in the bucket store.Storage, with the nodes that this one was connected to:
//
//	members-seen -> {"KEY, base64":{"nodes":["PEER-ID",…],"seen":"TIME"},…}
package members

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

// ListConfig identifies a private network and this node's membership in it.
type ListConfig struct {
	Invitation     Invitation
	InvitationFile string          // where Invitation is saved
	Me             ledger.AuthorID // this node's author
	LocalName      string          // the network's name on this machine
	Left           bool            // this node has left the network, and keeps its images
	Online         bool            // logs can arrive from peers, so lookups may wait for them
}

// ListDeps are the stores that a [List] uses.
type ListDeps struct {
	Store    kv.Bucket
	Subjects subjectIndex
	Ledger   *ledger.Ledger
	Now      func() time.Time // for times that are signed or shown
	SafeNow  func() time.Time // Now minus possible clock skew, for expiry
}

// A subjectIndex finds log entries by their subject. [store.Store] implements it.
type subjectIndex interface {
	EachAbout(subject string, by ledger.AuthorID, yield func(store.EntryAt) bool) error
}

// A List is the member list of a private network, according to the logs on this node.
// It implements p2p.Members and authorlog.MemberList.
type List struct {
	cfg     ListConfig
	deps    ListDeps
	log     *slog.Logger
	opened  time.Time
	seen    *presenceTable
	entries *entryCache

	invitation  atomic.Pointer[Invitation]
	left        atomic.Bool
	snapshot    atomic.Pointer[snapshot]
	credentials atomic.Pointer[[]byte]
	reloadMu    sync.Mutex // serializes reloads, so that the newest snapshot wins

	mu          sync.Mutex
	changed     chan struct{}                      // closed and replaced when snapshot or refusal changes
	refusal     string                             // why the last member to answer refused this node, or ""
	offered     *lru.LRU[ledger.AuthorID, []keyID] // member keys found in each partly downloaded log
	subscribers []func()
}

// OpenList builds a private network's member list from the stored author logs, so that peers can be checked from the
// first connection on.
func OpenList(cfg ListConfig, deps ListDeps, log *slog.Logger) (*List, error) {
	seen, err := loadPresence(deps.Store)
	if err != nil {
		return nil, err
	}
	l := &List{
		cfg:     cfg,
		deps:    deps,
		log:     log.With("component", "members"),
		opened:  time.Now(),
		seen:    seen,
		entries: newEntryCache(deps.Ledger),
		changed: make(chan struct{}),
		offered: lru.New[ledger.AuthorID, []keyID](maxOffered),
	}
	l.invitation.Store(&cfg.Invitation)
	l.left.Store(cfg.Left)
	if _, err := l.reload(); err != nil {
		return nil, err
	}
	return l, nil
}

// Subscribe registers f to be called when members or their names change, and when this node leaves.
func (l *List) Subscribe(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.subscribers = append(l.subscribers, f)
}

// publish calls the functions that subscribed to changes of the member list, in order, without holding mu.
func (l *List) publish() {
	l.mu.Lock()
	subscribers := l.subscribers
	l.mu.Unlock()
	for _, f := range subscribers {
		f()
	}
}

// Invitation returns the invitation that this node joined with.
func (l *List) Invitation() Invitation { return *l.invitation.Load() }

// Renew switches to another invitation to the same network.
func (l *List) Renew(i Invitation) error {
	l.invitation.Store(&i)
	l.left.Store(false)
	l.Heard(i.key, "")
	_, err := l.reload()
	return err
}

// Leave takes this node out of the private network. The list then refuses all peers, and notifies its subscribers so
// that open connections end.
func (l *List) Leave() {
	l.left.Store(true)
	l.publish()
}

// reload rebuilds the member list from the stored author logs, and reports whether it changed.
func (l *List) reload() (changed bool, err error) {
	l.reloadMu.Lock()
	defer l.reloadMu.Unlock()
	i := l.Invitation()
	now, err := readSnapshot(l.deps.Subjects, l.entries, l.deps.Ledger, i.Founder)
	if err != nil {
		return false, err
	}
	if err := l.adoptStagedKey(now); err != nil {
		l.log.Error("cannot switch to the new member key", "err", err) // removals must apply all the same
	}
	var shown []byte
	if own := now.member(l.Invitation().publicKey()); own != nil {
		p, err := l.deps.Ledger.Prove(context.Background(), i.Founder, own.entry)
		if err != nil {
			return false, err
		}
		shown = p.Encode()
	}
	l.credentials.Store(&shown)
	before := l.snapshot.Swap(now)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.notify()
	return before == nil || !before.equal(now), nil
}

// notify wakes the goroutines that wait for a change in the member list or this node's admission. The caller holds mu.
func (l *List) notify() {
	close(l.changed)
	l.changed = make(chan struct{})
}

// OnEntries reloads the list if newly indexed entries affect it.
func (l *List) OnEntries(entries []*ledger.Entry) {
	founder := l.Invitation().Founder
	matters := func(e *ledger.Entry) bool {
		switch s := e.Statement.(type) {
		case *ledger.Attest:
			return s.Subject == ledger.MembersSubject
		case *ledger.Recover, *ledger.Revoke:
			return e.Author == founder
		}
		return e.Author == founder && e.Index == 0 // a log is indexed again when its restrictions change
	}
	if slices.ContainsFunc(entries, matters) {
		l.Reload()
	}
}

// Reload reads the list again, and notifies the subscribers if it has changed.
func (l *List) Reload() {
	changed, err := l.reload()
	if err != nil {
		l.log.Error("cannot read the list of members; the earlier one stays in use", "err", err)
	}
	if changed {
		l.publish()
	}
}

// namesTimeout is how long after startup a lookup of a private network member's name may wait for the necessary logs
// to arrive from peers.
const namesTimeout = 15 * time.Second

// AuthorOf returns the author ID for a member's name, or "" if it is unknown. During the first namesTimeout after
// startup, it waits for the member list and that member's log to arrive from peers, because a CI runner pulls as soon
// as its node starts.
func (l *List) AuthorOf(name string) ledger.AuthorID {
	for {
		l.mu.Lock()
		changed, refusal := l.changed, l.refusal
		l.mu.Unlock()
		snap, left := l.snapshot.Load(), time.Until(l.opened.Add(namesTimeout))
		mayWait := left > 0 && l.cfg.Online && !l.left.Load() && !isPermanent(refusal)
		if id := snap.authors[name]; id != "" || !mayWait || !snap.mayResolveLater(name) {
			return id
		}
		select {
		case <-changed:
		case <-time.After(left):
		}
	}
}

// Names maps each author ID under which a member publishes to its display name. The caller must not modify the map.
func (l *List) Names() map[ledger.AuthorID]string { return l.snapshot.Load().names }

// Prefix returns the private network's name on this machine, which is the NETWORK in names such as NETWORK/MEMBER.
func (l *List) Prefix() string { return l.cfg.LocalName }

// IsMember reports whether author belongs to a member who may publish and has not been removed.
func (l *List) IsMember(author ledger.AuthorID) bool {
	snap := l.snapshot.Load()
	return author == l.Invitation().Founder || slices.ContainsFunc(snap.keysOf[author], func(key keyID) bool {
		listed := snap.byKey[key]
		return listed != nil && !listed.Removed && !listed.ReadOnly
	})
}
