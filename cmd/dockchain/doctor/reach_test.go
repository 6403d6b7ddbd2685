package doctor

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestReachLines(t *testing.T) {
	t.Parallel()
	public := []string{"/ip4/11.0.1.1/tcp/4747"}
	server := api.PeerStatus{Connected: true, Direction: "out", Addrs: public}
	neighbour := api.PeerStatus{Connected: true, Direction: "in", Near: true}
	punched := api.PeerStatus{Connected: true, Direction: "in", Punched: true, Addrs: public}
	relayed := api.Addresses{Peer: []string{public[0] + "/p2p/x/p2p-circuit/p2p/y"}}
	for want, tt := range map[string]struct {
		status api.Status
		peers  []api.PeerStatus
	}{
		"; relays for":           {api.Status{Reach: "public", Relaying: true}, nil},
		"does not relay":         {api.Status{Reach: "public"}, nil},
		"without IPv4 may need":  {api.Status{Reach: "public", Addresses: api.Addresses{Peer: public}}, nil},
		"from a private network": {api.Status{Reach: "unknown"}, []api.PeerStatus{neighbour}},
		"no peer relays for it":  {api.Status{Reach: "private"}, []api.PeerStatus{neighbour, server}},
		"help of a relay":        {api.Status{Addresses: relayed}, []api.PeerStatus{punched}},
		"has no public address":  {api.Status{Reach: "private", Addresses: relayed}, []api.PeerStatus{server}},
		"a firewall may block":   {api.Status{Reach: "unknown", Relaying: true, Addresses: api.Addresses{Peer: public}}, nil},
	} {
		if got := fmt.Sprint(reachLines(tt.status, tt.peers)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}
