package lan

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// debounceDelay is the wait between a change event and listing the interfaces, because events come in bursts.
	debounceDelay = 200 * time.Millisecond
	// Interfaces are polled every pollInterval on systems without change events, and every fallbackPollInterval on the
	// others.
	pollInterval, fallbackPollInterval = 3 * time.Second, time.Minute
)

// An Interface is a network interface usable for multicast. Addrs omits IPv6 link-local addresses, which peers cannot
// use without a zone.
type Interface struct {
	net.Interface
	Addrs []netip.Prefix
}

// Same reports whether i and o have the same index, name and addresses.
func (i Interface) Same(o Interface) bool {
	return i.Index == o.Index && i.Name == o.Name && slices.Equal(i.Addrs, o.Addrs)
}

// Has says whether an address is on the network of the interface.
func (i Interface) Has(addr netip.Addr) bool {
	addr = addr.Unmap().WithZone("")
	return slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// Speaks reports whether i has an IPv6 address (if v6 is set) or an IPv4 address (if not).
func (i Interface) Speaks(v6 bool) bool {
	return slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Addr().Is6() == v6 })
}

// Interfaces returns the running multicast interfaces that have addresses. This includes active container bridges but
// not their ports. Loopback is returned only if there is no other interface.
func Interfaces() ([]Interface, error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	const wanted = net.FlagUp | net.FlagRunning
	var out, loopback []Interface
	for _, i := range all {
		isLoopback := i.Flags&net.FlagLoopback != 0
		if i.Flags&wanted != wanted || (i.Flags&net.FlagMulticast == 0 && !isLoopback) {
			continue
		}
		addrs, err := i.Addrs()
		if err != nil {
			continue // the interface has disappeared
		}
		one := Interface{Interface: i, Addrs: usable(addrs)}
		switch {
		case len(one.Addrs) == 0:
		case isLoopback:
			loopback = append(loopback, one)
		default:
			out = append(out, one)
		}
	}
	if len(out) == 0 {
		out = loopback
	}
	return out, nil
}

func usable(addrs []net.Addr) (out []netip.Prefix) {
	for _, a := range addrs {
		if p, ok := prefixOf(a); ok && !(p.Addr().Is6() && p.Addr().IsLinkLocalUnicast()) {
			out = append(out, p)
		}
	}
	slices.SortFunc(out, func(a, b netip.Prefix) int { return a.Addr().Compare(b.Addr()) })
	return out
}

// prefixOf converts an interface address to a netip.Prefix.
func prefixOf(a net.Addr) (p netip.Prefix, ok bool) {
	ipnet, ok := a.(*net.IPNet)
	if !ok {
		return p, false
	}
	ip, ok := netip.AddrFromSlice(ipnet.IP)
	ones, bits := ipnet.Mask.Size()
	if ip = ip.Unmap(); !ok || bits != ip.BitLen() {
		return p, false
	}
	return netip.PrefixFrom(ip, ones), true
}

// Watch calls a function with the interfaces now, and again whenever they or their addresses
// changed, until the context ends.
func Watch(ctx context.Context, changed func([]Interface)) {
	events, each := changes(ctx), fallbackPollInterval
	if events == nil {
		each = pollInterval
	}
	tick := time.NewTicker(each)
	defer tick.Stop()
	var last []Interface
	for first := true; ; first = false {
		now, err := Interfaces()
		if err == nil && (first || !slices.EqualFunc(last, now, Interface.Same)) {
			last = now
			changed(now)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			continue
		case <-events:
		}
		if !retry.Sleep(ctx, debounceDelay) {
			return
		}
	}
}
