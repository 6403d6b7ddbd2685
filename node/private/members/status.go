package members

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

// state returns this node's membership state and, unless that is StateMember, the reason. A peer's refusal of this
// node is reported only if no member is connected.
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
	case refusal != "" && len(host.MemberKeys()) == 0:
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
