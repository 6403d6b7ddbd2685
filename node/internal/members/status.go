package members

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/kv"
)

// How a node stands in a network.
const (
	StateOpen    = "open" // the network has no members: anybody who knows its name is in
	StateMember  = "member"
	StateWaiting = "waiting" // for the list of members
	StateRefused = "refused" // by the member that answered last
	StateRemoved = "removed"
	StateExpired = "expired"
	StateLeft    = "left"
	StateBroken  = "broken" // its data does not open
)

// Network is a network that a node takes part in.
type Network struct {
	Name    string `json:"name"`    // on this machine
	Network string `json:"network"` // its name for all members, and in magnet links
	Private bool   `json:"private"`
	First   bool   `json:"first"` // names of images need no prefix in it
	// State is "open", "member", "waiting" (for the list of members), "refused", "removed", "expired", "left" or "broken".
	State    string    `json:"state"`
	Reason   string    `json:"reason,omitempty"`  // why this node is not a member
	Member   string    `json:"member,omitempty"`  // the name in this node's invitation
	May      string    `json:"may,omitempty"`     // "invite", "publish" or "read"
	Until    time.Time `json:"until,omitzero"`    // when this node's membership ends
	Founder  string    `json:"founder,omitempty"` // author id
	Members  int       `json:"members,omitempty"` // how many are in
	Peers    int       `json:"peers"`             // connected now
	Listens  []string  `json:"listens,omitempty"` // this node's addresses for peers
	Location string    `json:"location"`          // its data directory
}

// Member is somebody whom the founder invited.
type Member struct {
	Name    string    `json:"name"`
	May     string    `json:"may"`   // "invite", "publish" or "read"
	State   string    `json:"state"` // "member", "removed" or "expired"
	Until   time.Time `json:"until,omitzero"`
	Entry   uint64    `json:"entry"`         // the invitation in the founder's log
	Me      bool      `json:"me,omitempty"`  // this node has the member's invitation
	Authors []string  `json:"authors"`       // their names in references
	Nodes   []string  `json:"nodes"`         // peer ids that this node met, the latest first
	Online  int       `json:"online"`        // how many nodes are connected to this one
	Seen    time.Time `json:"seen,omitzero"` // when one was last connected
}

func (m *Members) state() (state, why string) {
	i := m.Invitation()
	own := m.list.Load().member(i.publicKey())
	m.mu.Lock()
	refusal := m.refusal
	m.mu.Unlock()
	switch {
	case m.left.Load():
		return StateLeft, "this node has left " + i.Network
	case own != nil && m.checkActive(own.Member) != nil:
		return m.stateOf(own), m.checkActive(own.Member).Error()
	case isExpired(i.Until, m.cfg.Now()):
		return StateExpired, expiredError(i.Member, i.Network, i.Until).Error()
	case refusal != "" && (m.host == nil || len(m.host.MemberKeys()) == 0):
		return StateRefused, refusal
	case own == nil:
		return StateWaiting, "this node has not met a member of " + i.Network + " who has heard of its invitation"
	}
	return StateMember, ""
}

func (m *Members) stateOf(who *member) string {
	switch {
	case who.Removed:
		return StateRemoved
	case isExpired(who.Until, m.cfg.Now()):
		return StateExpired
	}
	return StateMember
}

func (l *memberList) permissionOf(who *member) string {
	switch {
	case who == l.members[0]:
		return "invite"
	case who.ReadOnly:
		return "read"
	}
	return "publish"
}

// Network tells how this node stands.
func (m *Members) Network() Network {
	i, l := m.Invitation(), m.list.Load()
	n := Network{Name: m.cfg.Called, Private: true, Member: i.Member, Until: i.Until, Founder: string(i.Founder)}
	n.State, n.Reason = m.state()
	if own := l.member(i.publicKey()); own != nil {
		n.May, n.Until = l.permissionOf(own), own.Until
	}
	in := map[string]bool{}
	for _, who := range l.members {
		if m.stateOf(who) == StateMember {
			in[who.Name] = true
		}
	}
	n.Members = len(in)
	return n
}

// Members lists all who were ever invited, in that order.
func (m *Members) Members() []Member {
	online := m.pollConnected()
	l, own := m.list.Load(), m.Invitation().publicKey()
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make([]Member, len(l.members))
	for n, who := range l.members {
		key := base64.StdEncoding.EncodeToString(who.Key)
		all[n] = Member{
			Name: who.Name, May: l.permissionOf(who), State: m.stateOf(who), Until: who.Until, Entry: who.entry, Me: who.Key.Equal(own),
			Authors: []string{}, Nodes: append([]string{}, m.seen[key].Nodes...), Online: online[key], Seen: m.seen[key].Seen,
		}
		for _, a := range who.authors {
			if name, ok := l.names[a.id]; ok {
				all[n].Authors = append(all[n].Authors, name)
			}
		}
	}
	return all
}

const (
	seenKey = "members-seen"
	// maxNodes bounds the nodes that are remembered of a member: runners come with a new id each time.
	maxNodes = 8
	// pollInterval is how long a node must stay to be remembered for certain, and saveInterval what a crash loses.
	pollInterval, saveInterval = 5 * time.Second, 5 * time.Minute
)

type presence struct {
	Nodes []string  `json:"nodes"`
	Seen  time.Time `json:"seen"`
}

// recordSeen is called when a member connects, and every few seconds while it stays.
func (m *Members) recordSeen(member ed25519.PublicKey) {
	key, now := base64.StdEncoding.EncodeToString(member), m.cfg.Now().UTC().Truncate(time.Second)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.seen[key] = presence{m.seen[key].Nodes, now}
}

// pollConnected notes who is connected, and counts the nodes of each key.
func (m *Members) pollConnected() map[string]int {
	online := map[string]int{}
	if m.host == nil {
		return online
	}
	peers := m.host.MemberKeys()
	m.mu.Lock()
	defer m.mu.Unlock()
	for p, k := range peers {
		key := base64.StdEncoding.EncodeToString(k)
		online[key]++
		nodes := m.seen[key].Nodes
		if !slices.Contains(nodes, p.String()) {
			nodes = append([]string{p.String()}, nodes[:min(len(nodes), maxNodes-1)]...)
		}
		m.seen[key] = presence{nodes, m.seen[key].Seen}
	}
	return online
}

// Run remembers who was connected, until ctx ends.
func (m *Members) Run(ctx context.Context) {
	look, save := time.NewTicker(pollInterval), time.NewTicker(saveInterval)
	defer look.Stop()
	defer save.Stop()
	for {
		select {
		case <-look.C:
			m.pollConnected()
		case <-save.C:
			m.saveSeen()
		case <-ctx.Done():
			m.pollConnected()
			m.saveSeen()
			return
		}
	}
}

func (m *Members) loadSeen() error {
	err := m.cfg.Store.Storage().View(func(tx kv.Txn) error {
		b, err := tx.Get(seenKey)
		if err == nil && json.Unmarshal(b, &m.seen) != nil {
			m.seen = nil // it is made anew
		}
		return err
	})
	if m.seen == nil {
		m.seen = map[string]presence{}
	}
	if errors.Is(err, kv.ErrNotFound) {
		return nil
	}
	return err
}

func (m *Members) saveSeen() {
	m.mu.Lock()
	b, err := json.Marshal(m.seen)
	m.mu.Unlock()
	if err == nil {
		err = m.cfg.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(seenKey, b) })
	}
	if err != nil {
		m.log.Debug("cannot save when members were seen", "err", err)
	}
}
