package lan

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"io"
	"math/bits"
	"net/netip"
	"strconv"
	"strings"
)

// route is the interface and gateway of a default route.
type route struct {
	device  string
	gateway netip.Addr
}

// defaultRoutes parses the default routes from /proc/net/route and /proc/net/ipv6_route, in table order. The kernel
// writes IPv4 addresses in host byte order.
func defaultRoutes(v4, v6 io.Reader) (out []route) {
	scanFields(v4, func(f []string) { // device, destination, gateway, flags, …, mask
		if len(f) < 8 || f[1] != "00000000" || f[7] != "00000000" {
			return
		}
		if b, err := hex.DecodeString(f[2]); err == nil && len(b) == 4 {
			var ip [4]byte
			binary.NativeEndian.PutUint32(ip[:], binary.BigEndian.Uint32(b))
			out = append(out, route{f[0], netip.AddrFrom4(ip)})
		}
	})
	scanFields(v6, func(f []string) { // destination, its length, source, its length, next hop, …, device
		if len(f) < 10 || strings.Trim(f[0], "0") != "" || f[1] != "00" {
			return
		}
		if b, err := hex.DecodeString(f[4]); err == nil && len(b) == 16 {
			out = append(out, route{f[len(f)-1], netip.AddrFrom16([16]byte(b))})
		}
	})
	kept := out[:0]
	for _, r := range out {
		if !r.gateway.IsUnspecified() {
			kept = append(kept, r)
		}
	}
	return kept
}

// hasRoute reports whether a table in the format of /proc/net/route has a route to ip. Routes wider than a /8 do not
// count, because VPNs use them to override the default route.
func hasRoute(v4 io.Reader, ip netip.Addr) (found bool) {
	if !ip.Is4() {
		return false
	}
	want := uint64(binary.NativeEndian.Uint32(ip.AsSlice()))
	scanFields(v4, func(f []string) {
		if len(f) < 8 {
			return
		}
		to, errTo := strconv.ParseUint(f[1], 16, 32)
		mask, errMask := strconv.ParseUint(f[7], 16, 32)
		found = found || (errTo == nil && errMask == nil && bits.OnesCount64(mask) >= 8 && want&mask == to)
	})
	return found
}

func scanFields(r io.Reader, each func(fields []string)) {
	for s := bufio.NewScanner(r); s.Scan(); {
		each(strings.Fields(s.Text()))
	}
}
