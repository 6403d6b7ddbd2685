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
	// debounceDelay is how long after a change the interfaces are looked at: changes come in rows.
	debounceDelay = 200 * time.Millisecond
	// pollInterval is how often they are looked at where the system does not tell of changes, and
	// fallbackPollInterval where it does.
	pollInterval, fallbackPollInterval = 3 * time.Second, time.Minute
)

// An Interface is one on which others may hear multicast. Its addresses are those that they can
// use: not link-local ones of IPv6, which mean nothing without the name of an interface.
type Interface struct {
	net.Interface
	Addrs []netip.Prefix
}

// Same says whether nothing changed that others could notice.
func (i Interface) Same(o Interface) bool {
	return i.Index == o.Index && i.Name == o.Name && slices.Equal(i.Addrs, o.Addrs)
}

// Has says whether an address is on the network of the interface.
func (i Interface) Has(addr netip.Addr) bool {
	addr = addr.Unmap().WithZone("")
	return slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// Speaks says whether the interface has an address of IPv4, or of IPv6.
func (i Interface) Speaks(v6 bool) bool {
	return slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Addr().Is6() == v6 })
}

// Interfaces lists those that are up, connected to something and take multicast, as the
// bridges of containers do when containers run. Ports of bridges have no addresses and are
// left out, and so is the loopback where there is another.
func Interfaces() ([]Interface, error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	const wanted = net.FlagUp | net.FlagRunning
	var out, loopback []Interface
	for _, i := range all {
		isLoopback := i.Flags&net.FlagLoopback != 0
		if i.Flags&wanted != wanted || i.Flags&net.FlagMulticast == 0 && !isLoopback {
			continue
		}
		addrs, err := i.Addrs()
		if err != nil {
			continue // it is gone in the meantime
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

// prefixOf is an address of an interface and the length of its network.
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
