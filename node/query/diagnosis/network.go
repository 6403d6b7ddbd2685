package diagnosis

import (
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/api/keyadvice"
)

// expiryWarning is how long before a network membership expires it causes a warning.
const expiryWarning = 7 * 24 * time.Hour

// NoPeersCause says why a node outside of Kubernetes has no peers.
func NoPeersCause(s api.Status) string {
	const others = "no node was found on the local network, and no --bootstrap address answers"
	switch s.DHTSearch {
	case "answered":
		return "BitTorrent's DHT answers, but lists no reachable node of this network, so you may be among its first users; " + others
	case "silent":
		return "BitTorrent's DHT does not answer, as in an air gap or behind a firewall that blocks UDP; " + others
	case "off":
		return "the node does not search BitTorrent's DHT (--find-peers); " + others
	}
	return "no node was found on the local network or through BitTorrent's DHT (--find-peers), and no --bootstrap address answers"
}

// noPeers warns if the node is alone although its work needs others. A cache without a site needs none.
func noPeers(f Facts) found {
	s := f.Status
	needsPeers := f.Publishes || f.Follows || (s.Site != nil && s.Site.Name != "")
	if !f.Running || s.Peers > 0 || !needsPeers {
		return nil
	}
	cause, fix := NoPeersCause(s), ""
	if s.DHTSearch == "answered" {
		fix = "to become its first reachable node, forward TCP and UDP port 4747 to this machine, and set reach to public. Or: "
	}
	if s.Pod != nil {
		cause = "the cluster has one machine, its DNS does not answer, or a firewall is in between"
	}
	return found{warn("not connected to any peer", cause,
		fix+"dockchain peers --connect MULTIADDR, or for every start: "+
			"dockchain config set bootstrap MULTIADDR && dockchain restart; "+
			"on the other node, dockchain status --all shows its address")}
}

func site(f Facts) found {
	s := f.Status.Site
	if !f.Running || s == nil || s.Name == "" {
		return nil
	}
	var searched time.Duration
	if s.Since != nil {
		searched = f.Now.Sub(*s.Since)
	}
	return found{health.Site(s.Name, s.Members, s.Differ, searched)}
}

func guests(f Facts) found {
	g := f.Status.Guests
	if g == nil {
		return nil
	}
	return found{health.Guests(g.Name, g.Problem, g.CertificateUntil, f.Now)}
}

func pod(f Facts) found {
	if !f.Running || f.Status.Pod == nil {
		return nil
	}
	return health.Pod(*f.Status.Pod)
}

func memberships(f Facts) (all found) {
	for _, n := range f.Networks {
		all = append(all, MembershipProblem(n, f.Now, f.Status.UsesCIKey && n.First))
	}
	return all
}

// MembershipProblem returns why the node cannot take part in the network n, now or soon. Otherwise it returns nil.
// isFromCIKey says that the node's invitation came in a key for CI.
func MembershipProblem(n api.Network, now time.Time, isFromCIKey bool) *health.Problem {
	text := n.Name + ": " + Membership(n)
	switch {
	case !n.Private, n.State == "left", n.State == "member" && (n.Until.IsZero() || n.Until.Sub(now) > expiryWarning):
		return nil
	case n.State == "waiting":
		return warn(text, "no member has answered, or those who did have an older list",
			"start the node, and check that it can reach the addresses in the invitation")
	case n.State == "broken":
		return warn(text, "its data is in "+n.Location, "fix the cause, and run dockchain network")
	}
	return warn(text, "only the founder decides who is in", keyadvice.For(isFromCIKey).Invitation)
}

// Membership describes the node's membership status in the private network n.
func Membership(n api.Network) string {
	switch n.State {
	case "member":
	case "refused":
		return "members refuse this node: " + n.Reason
	default:
		return n.Reason
	}
	text := "this node is a member, as " + n.Member
	if n.May == "read" {
		text += ", read-only"
	}
	if !n.Until.IsZero() {
		text += ", until " + n.Until.Format(time.DateOnly)
	}
	return text
}
