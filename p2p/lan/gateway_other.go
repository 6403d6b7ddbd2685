//go:build !linux

package lan

import "net/netip"

// HostOfContainer returns nil, because only Linux builds run in containers.
func HostOfContainer() []netip.Addr { return nil }

// PodmanForwarders returns nil, because only Linux builds run in containers.
func PodmanForwarders() []netip.Addr { return nil }

// Gateways returns nil, because reading the routing table is implemented only on Linux.
func Gateways() []netip.Addr { return nil }

// HasRoute returns false, because reading the routing table is implemented only on Linux.
func HasRoute(netip.Addr) bool { return false }
