package listeners

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/p2p/lan"
)

// ServedAddr returns where to listen so that other machines can pull in plain HTTP from the registry configured at
// addr. hasTLS says whether that registry uses TLS. where is "" if TLS may occupy the port on all addresses. If keeps
// is true, addr itself continues to require TLS and a login, and anonymous clients must use the machine's other
// addresses.
func ServedAddr(addr string, hasTLS bool) (where string, keeps bool) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return "", false
	}
	ip, err := netip.ParseAddr(host)
	switch {
	case IsLoopback(addr):
		return ":" + port, false
	case !hasTLS:
		return addr, false
	case err != nil || ip.IsUnspecified():
		return "", false
	}
	return ":" + port, true
}

// IsLoopback reports whether the host:port addr is on a loopback interface.
func IsLoopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return strings.EqualFold(host, "localhost") || (ip != nil && ip.IsLoopback())
}

// IsThisMachine reports whether a client that connected to the address own is on this machine. It may come from
// loopback, from a container's gateway, or from own itself, as rootless engines do.
func IsThisMachine(client, own netip.Addr) bool {
	return client.IsLoopback() || client == own || slices.Contains(lan.HostOfContainer(), client)
}

// InContainer reports whether this program runs in a container with its own network. There, 127.0.0.1 is the
// container, and the host connects through a gateway.
func InContainer() bool { return len(lan.HostOfContainer()) > 0 }
