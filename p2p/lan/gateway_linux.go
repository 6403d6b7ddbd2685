package lan

import (
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// HostOfContainer returns the addresses of this container's host: the default gateways on veth interfaces. Traffic
// forwarded to published ports may appear to come from them, whoever sent it. The result is empty outside containers
// and with host networking, where the gateway is a router.
func HostOfContainer() (out []netip.Addr) {
	for _, r := range defaultRoutes(table("/proc/net/route"), table("/proc/net/ipv6_route")) {
		if isVeth(r.device) {
			out = append(out, r.gateway)
		}
	}
	return out
}

// PodmanForwarders returns this container's own addresses from which podman may forward the clients of published ports.
// It is empty outside podman.
//
// Rootless podman's forwarder, rootlessport, connects from inside the container. It serves bridge networks, and
// slirp4netns, whose interface is always tap0. The third kind of network, pasta, keeps the addresses of other machines,
// and names its interface after the host's.
func PodmanForwarders() (out []netip.Addr) {
	if _, err := os.Stat("/run/.containerenv"); err != nil {
		return nil
	}
	all, _ := net.Interfaces() // without the list, no address is a neighbour either
	for _, i := range all {
		if i.Name != "tap0" && !isVeth(i.Name) {
			continue
		}
		addrs, _ := i.Addrs() // the interface may have disappeared
		for _, a := range addrs {
			if p, ok := prefixOf(a); ok {
				out = append(out, p.Addr())
			}
		}
	}
	return out
}

// Gateways returns the IPv4 default gateways.
func Gateways() (out []netip.Addr) {
	for _, r := range defaultRoutes(table("/proc/net/route"), strings.NewReader("")) {
		if !slices.Contains(out, r.gateway) {
			out = append(out, r.gateway)
		}
	}
	return out
}

// HasRoute reports whether the main IPv4 routing table has a route to ip other than the default route.
func HasRoute(ip netip.Addr) bool { return hasRoute(table("/proc/net/route"), ip) }

func table(path string) io.Reader {
	b, _ := os.ReadFile(path) // a missing file means no routes
	return strings.NewReader(string(b))
}

func isVeth(device string) bool {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	info, err := unix.IoctlGetEthtoolDrvinfo(fd, device)
	return err == nil && unix.ByteSliceToString(info.Driver[:]) == "veth"
}
