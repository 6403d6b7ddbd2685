package p2p

import (
	"fmt"
	"testing"
)

func portsAt(port uint16) publicPorts {
	return portsOf(multiaddrs(fmt.Sprint("/ip4/11.0.0.1/tcp/", port)))
}

func TestAnnouncedVersions(t *testing.T) {
	t.Parallel()
	v4, v6 := multiaddrs("/ip4/11.0.0.1/tcp/4747"), multiaddrs("/ip6/2a11::1/tcp/4747")
	name, mapped := multiaddrs("/dns/a.example/tcp/4747"), multiaddrs("/ip4/11.0.0.1/tcp/5000 /ip6/2a11::1/tcp/4747")
	none, only4, only6, both := publicPorts{}, publicPorts{v4: 4747}, publicPorts{v6: 4747}, publicPorts{4747, 4747}
	type known = reachEvidence
	for label, tt := range map[string]struct {
		known
		want publicPorts
	}{
		"IPv4 server":         {known{unrefuted: v4, routesIPv4: true}, only4},
		"IPv6 server":         {known{unrefuted: v6}, only6},
		"lone IPv6 server":    {known{unrefuted: v6, isFirstServer: true}, only6},
		"DNS name":            {known{unrefuted: name, routesIPv4: true}, both},
		"mapped port":         {known{unrefuted: mapped, routesIPv4: true}, publicPorts{5000, 4747}},
		"lone home":           {known{routesIPv4: true, isFirstServer: true}, none},
		"home, untested IPv6": {known{unrefuted: v6, routesIPv4: true}, none},
		"second cloud, IPv6":  {known{unrefuted: v6, routesIPv4: true, detected: ReachPublic}, both},
		"home, server gone":   {known{unrefuted: v6, routesIPv4: true, detected: ReachPrivate, isFirstServer: true}, none},
		"only IPv6 confirmed": {known{unrefuted: mapped, confirmed: v6, detected: ReachPrivate}, only6},
		"lone cloud, IPv6":    {known{unrefuted: v6, routesIPv4: true, isFirstServer: true}, both},
		"set to public":       {known{setting: ReachPublic}, both},
		"set to private":      {known{setting: ReachPrivate, unrefuted: v4, confirmed: v4}, none},
	} {
		tt.listen = multiaddrs("/ip4/0.0.0.0/tcp/4747 /ip6/::/tcp/4747")
		if got := tt.ports(); got != tt.want {
			t.Errorf("%s: %+v, want %+v", label, got, tt.want)
		}
	}
}
