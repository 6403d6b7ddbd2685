package p2p

import (
	"net/netip"

	"github.com/dockchains/dockchain/p2p/lan"
)

// HostOfContainer returns the addresses of the container's host machine. See lan.HostOfContainer.
func HostOfContainer() []netip.Addr { return lan.HostOfContainer() }
