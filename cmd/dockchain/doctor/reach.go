package doctor

import (
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// reachLines reports whether other nodes can connect to this one: directly, through a relay, or not at all.
func reachLines(s api.Status, peers []api.PeerStatus) []Line {
	public := slices.DeleteFunc(publicAddrs(s.Addresses.Peer), isRelayAddr)
	if s.Reach == "public" && s.Relaying {
		return ok("reach", "reachable from the internet; relays for nodes behind routers"+versionNote(public))
	}
	if s.Reach == "public" {
		return ok("reach", "reachable from the internet; does not relay, so nodes behind routers need another relay"+
			versionNote(public))
	}
	inbound, onInternet := 0, false
	for _, p := range peers {
		if p.Connected && p.Direction == "in" && p.Road != "relay" && !p.Punched {
			inbound++
		}
		onInternet = onInternet || (p.Connected && !p.Near && len(publicAddrs(p.Addrs)) > 0)
	}
	callers := plural(inbound, "one peer connected to this node", "%d peers connected to this node")
	why := "it has no public address: a router or firewall is in between"
	fix := "forward TCP and UDP port 4747 and TCP port 4748 to this machine, or turn UPnP on"
	if len(public) > 0 {
		why = "its address is " + public[0] + ", which a firewall may block"
		fix = "open TCP and UDP port 4747 and TCP port 4748 in the firewall"
	}
	switch {
	case inbound > 0 && !onInternet:
		return ok("reach", callers+" from a private network; no peer is on the internet")
	case slices.ContainsFunc(s.Addresses.Peer, isRelayAddr):
		return warn("reach", "others reach this node only with the help of a relay, which can be slow", why, fix)
	case len(public) > 0:
		return warn("reach", "no peer has connected to this node from the internet yet", why, fix)
	}
	return warn("reach", "this node cannot be reached from outside, and no peer relays for it", why, fix)
}

// versionNote says who may need a relay if all of a node's public addresses have the same IP version.
func versionNote(public []string) string {
	for _, v := range []string{"4", "6"} {
		isOther := func(addr string) bool { return !strings.HasPrefix(addr, "/ip"+v+"/") }
		if len(public) > 0 && !slices.ContainsFunc(public, isOther) {
			return "; nodes without IPv" + v + " may need a relay to reach it"
		}
	}
	return ""
}

func isRelayAddr(addr string) bool { return strings.Contains(addr, "/p2p-circuit") }
