package p2p

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"
)

// machine is a host that has an answer for each family of addresses.
type machine struct {
	host.Host
	families *families
}

func (m machine) Network() network.Network { return m.families }

type families struct {
	network.Network
	ip6  error
	open []ma.Multiaddr
}

func (w *families) ListenAddresses() []ma.Multiaddr { return w.open }
func (w *families) AddListenAddr(a ma.Multiaddr) error {
	if w.ip6 != nil && strings.HasPrefix(a.String(), "/ip6/") {
		return fmt.Errorf("listening: %w", w.ip6)
	}
	w.open = append(w.open, a)
	return nil
}

// The default addresses include IPv6 where available. An explicitly configured address is never skipped.
func TestEveryAddressListens(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		ip6    error
		listen []string
		open   int // -1: it fails
	}{
		"both families":      {nil, EveryAddress(), 4},
		"no IPv6":            {syscall.EAFNOSUPPORT, EveryAddress(), 2},
		"IPv6 turned off":    {syscall.EADDRNOTAVAIL, EveryAddress(), 2},
		"port taken":         {syscall.EADDRINUSE, EveryAddress(), -1},
		"nothing but IPv6":   {syscall.EAFNOSUPPORT, []string{"/ip6/::/tcp/4747"}, -1},
		"an address of IPv6": {syscall.EADDRNOTAVAIL, []string{"/ip4/127.0.0.1/tcp/0", "/ip6/fd00::1/tcp/0"}, -1},
	} {
		w := &families{ip6: tt.ip6}
		if err := listen(machine{families: w}, tt.listen); (err != nil) != (tt.open < 0) || err == nil && len(w.open) != tt.open {
			t.Errorf("%s: %v, listening on %s", name, err, w.open)
		}
	}
	if !slices.ContainsFunc((Config{}).withDefaults().Listen, func(a string) bool { return strings.HasPrefix(a, "/ip6/") }) {
		t.Error("nobody reaches a node by IPv6")
	}
}
