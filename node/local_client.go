package node

import (
	"net"
	"net/netip"
	"slices"

	"github.com/dockchains/dockchain/p2p"
)

// InContainer reports whether this program runs in a container with a network of its own,
// where 127.0.0.1 is the container, and its machine comes in by a gateway.
func InContainer() bool { return len(p2p.HostOfContainer()) > 0 }

// isThisMachine reports whether a client is on the machine that has own, the address on which
// it was met: by loopback, by that address, or by the gateway of a container. Engines that run
// without root forward under the container's own address.
func isThisMachine(client, own netip.Addr) bool {
	return client.IsLoopback() || client == own || slices.Contains(p2p.HostOfContainer(), client)
}

// forContainer opens a listener of loopback to the container's gateway, where ports are
// published; isThisMachine keeps the others out.
func (c Config) forContainer(addr string) string {
	if !c.OnlyThisMachine || !isLoopback(addr) || !InContainer() {
		return addr
	}
	_, port, err := net.SplitHostPort(addr)
	if err != nil {
		return addr
	}
	return net.JoinHostPort("0.0.0.0", port)
}
