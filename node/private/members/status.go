package members

import "time"

// The states of a node in a network.
const (
	StateOpen    = "open" // no member list: anyone who knows the network's name can join
	StateMember  = "member"
	StateWaiting = "waiting" // waiting for the member list
	StateRefused = "refused" // the last member to respond refused this node
	StateRemoved = "removed"
	StateExpired = "expired"
	StateLeft    = "left"
	StateBroken  = "broken" // the network's data cannot be opened
)

// Network is a network that a node takes part in.
type Network struct {
	Name    string `json:"name"`    // the network's name on this machine
	Network string `json:"network"` // the name that all members and magnet links use
	Private bool   `json:"private"`
	First   bool   `json:"first"` // the default network: its image names need no prefix
	// State is "open", "member", "waiting" (for the list of members), "refused", "removed", "expired", "left" or "broken".
	State    string    `json:"state"`
	Reason   string    `json:"reason,omitempty"`  // why this node is not a member
	Member   string    `json:"member,omitempty"`  // the name in this node's invitation
	May      string    `json:"may,omitempty"`     // this node's permission: "invite", "publish" or "read"
	Until    time.Time `json:"until,omitzero"`    // when this node's membership ends
	Founder  string    `json:"founder,omitempty"` // author id of the network's founder
	Members  int       `json:"members,omitempty"` // number of current members
	Peers    int       `json:"peers"`             // number of peers connected now
	Listens  []string  `json:"listens,omitempty"` // this node's addresses for peers
	Location string    `json:"location"`          // the network's data directory
}

// Member is somebody whom the founder invited.
type Member struct {
	Name    string    `json:"name"`
	May     string    `json:"may"`   // the member's permission: "invite", "publish" or "read"
	State   string    `json:"state"` // state of the membership: "member", "removed" or "expired"
	Until   time.Time `json:"until,omitzero"`
	Entry   uint64    `json:"entry"`         // index of the member's invitation in the founder's log
	Me      bool      `json:"me,omitempty"`  // this node has the member's invitation
	Authors []string  `json:"authors"`       // names of the member's authors, as used in image names
	Nodes   []string  `json:"nodes"`         // peer ids of the member's nodes, newest first
	Online  int       `json:"online"`        // number of the member's nodes connected to this node
	Seen    time.Time `json:"seen,omitzero"` // when a node of the member was last connected
}

// state returns this node's membership state and, unless that is StateMember, the reason. A peer's refusal of this
// node is reported only if host is nil or no member is connected.
func (l *List) state(host Host) (state, why string) {
	i := l.Invitation()
	own := l.snapshot.Load().member(i.publicKey())
	l.mu.Lock()
	refusal := l.refusal
	l.mu.Unlock()
	switch {
	case l.left.Load():
		return StateLeft, "this node has left " + i.Network
	case own != nil && l.checkActive(own.Member) != nil:
		return l.stateOf(own), l.checkActive(own.Member).Error()
	case isExpired(i.Until, l.deps.SafeNow()):
		return StateExpired, expiredError(i.Member, i.Network, i.Until).Error()
	case refusal != "" && (host == nil || len(host.MemberKeys()) == 0):
		return StateRefused, refusal
	case own == nil:
		return StateWaiting, "this node has not met a member of " + i.Network + " who has heard of its invitation"
	}
	return StateMember, ""
}

func (l *List) stateOf(who *member) string {
	switch {
	case who.Removed:
		return StateRemoved
	case isExpired(who.Until, l.deps.SafeNow()):
		return StateExpired
	}
	return StateMember
}
