//go:build linux && e2e

package lan

import (
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

// The interfaces are those that podman 5.8 gives a container in each of its networks.
func TestOwnAddressInPodman(t *testing.T) {
	if !sandbox.Enter(t, sandbox.Sid) {
		return
	}
	own, other := netip.MustParseAddr("10.0.2.100"), netip.MustParseAddr("10.0.2.7")
	for _, tt := range []struct {
		name, device, create  string
		inPodman, isForwarder bool
	}{
		{"slirp4netns", "tap0", "tuntap add tap0 mode tap", true, true},
		{"a bridge without a gateway", "eth0", "link add eth0 type veth peer name outside", true, true},
		{"pasta", "eth0", "tuntap add eth0 mode tap", true, false},
		{"the host's network", "br0", "link add br0 type bridge", true, false},
		{"a machine with a VPN", "tap0", "tuntap add tap0 mode tap", false, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			runIP(t, tt.create)
			defer runIP(t, "link delete "+tt.device)
			runIP(t, "address add 10.0.2.100/24 dev "+tt.device)
			if tt.inPodman {
				if err := os.WriteFile("/run/.containerenv", nil, 0o644); err != nil {
					t.Fatal(err)
				}
				defer os.Remove("/run/.containerenv")
			}
			var n Neighbours
			if got := n.Has(own); got == tt.isForwarder {
				t.Errorf("Has(own address) = %t, want %t", got, !tt.isForwarder)
			}
			if !n.Has(other) {
				t.Error("another address of the subnet is no neighbour")
			}
		})
	}
}

func runIP(t *testing.T, args string) {
	t.Helper()
	if out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput(); err != nil {
		t.Fatalf("ip %s: %v: %s", args, err, out)
	}
}
