package lan

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strings"
	"testing"
)

func routeLine(to, mask string) string {
	number := func(ip string) uint32 { return binary.NativeEndian.Uint32(netip.MustParseAddr(ip).AsSlice()) }
	return fmt.Sprintf("eth0 %08X 0101A8C0 0003 0 0 0 %08X 0 0 0\n", number(to), number(mask))
}

func TestHasRoute(t *testing.T) {
	t.Parallel()
	table := routeLine("0.0.0.0", "0.0.0.0") + routeLine("0.0.0.0", "128.0.0.0") + routeLine("10.8.0.0", "255.255.0.0")
	for ip, want := range map[string]bool{"10.8.1.2": true, "10.9.1.2": false, "fd00::1": false} {
		if got := hasRoute(strings.NewReader(table), netip.MustParseAddr(ip)); got != want {
			t.Errorf("%s: %t", ip, got)
		}
	}
}

func FuzzHasRoute(f *testing.F) {
	f.Add(routeLine("10.0.0.0", "255.0.0.0"))
	f.Fuzz(func(_ *testing.T, table string) { hasRoute(strings.NewReader(table), netip.MustParseAddr("10.0.0.1")) })
}
