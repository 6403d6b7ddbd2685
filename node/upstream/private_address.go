package upstream

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/p2p/reach"
)

const (
	// resolveTimeout limits the DNS lookup of a registry.
	resolveTimeout = 3 * time.Second
	// privateAddrTTL is how long the client caches whether a registry's host has a non-public address.
	privateAddrTTL = 10 * time.Minute
	// recheckInterval is the minimum time between DNS lookups that check whether a public registry now has a private
	// address. recheckTimeout limits each lookup, because pulls wait for it even while DNS is down.
	recheckInterval = 2 * time.Second
	recheckTimeout  = 250 * time.Millisecond
)

type privateAddrResult struct {
	private bool
	until   time.Time
}

// IsInner reports whether ref's registry has a non-public address: on this machine, on an intranet, or behind a VPN.
// Its images are not public, even if they need no login. The same holds if any of its mirrors has such an address,
// except those that "dockchain setup" has passed on.
func (c *Client) IsInner(ctx context.Context, ref Ref) bool {
	r, err := c.markedRouteOf(ctx, ref)
	isInner := func(p endpoint) bool { return c.isInnerEndpoint(ctx, p) }
	return err != nil || slices.ContainsFunc(r.withoutPassedOnMirrors().reachable(ref), isInner)
}

func (c *Client) isInnerEndpoint(ctx context.Context, p endpoint) bool {
	host, now := bareHost(p.host), c.cfg.Now()
	known, ok := c.privateAddrs.Get(host)
	if ok && now.Before(known.until) {
		return known.private
	}
	a := privateAddrResult{c.isPrivateHost(ctx, host), now.Add(privateAddrTTL)}
	c.privateAddrs.Set(host, a)
	return a.private
}

// markInner caches that host has a private address, replacing any earlier result of [Client.IsInner].
func (c *Client) markInner(host string) {
	c.privateAddrs.Set(host, privateAddrResult{true, c.cfg.Now().Add(privateAddrTTL)})
}

// hasMovedInside reports whether host, which was public, now has a private address, as after joining a VPN.
func (c *Client) hasMovedInside(ctx context.Context, host string) bool {
	if last, ok := c.rechecked.Get(host); ok && c.cfg.Now().Sub(last).Abs() < recheckInterval {
		return false
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recheckTimeout) // other callers rely on the result
	defer cancel()
	all, _ := c.lookUp(ctx, host) // without an answer, the earlier result stands
	moved := slices.ContainsFunc(all, isPrivateAddr)
	if moved {
		c.markInner(host)
	}
	c.rechecked.Set(host, c.cfg.Now())
	return moved
}

// IsFor reports whether clients on other machines could presumably reach ref's registry themselves. Each of its
// addresses must be public, or a private address that near reports as reachable for them. IsFor is always true for a
// registry with a configured mirror.
func (c *Client) IsFor(ctx context.Context, ref Ref, near func(netip.Addr) bool) bool {
	p, mirrored, err := c.endpointOf(ref)
	if err != nil || mirrored {
		return err == nil
	}
	sources := []endpoint{p}
	if r, err := c.routeOf(ref); err == nil && c.cfg.MachineDir == "" { // setup's aliases are for this machine
		if sources[0] = r.server; len(r.mirrors) > 0 && c.isOnlyAlias(ctx, ref) {
			sources = append(sources, r.mirrors...)
		}
	}
	return !slices.ContainsFunc(sources, func(p endpoint) bool { return !c.isEndpointFor(ctx, p, near) })
}

func (c *Client) isEndpointFor(ctx context.Context, p endpoint, near func(netip.Addr) bool) bool {
	host := bareHost(p.host)
	if !c.isInnerEndpoint(ctx, p) && !c.hasMovedInside(ctx, host) {
		return true
	}
	all, err := c.lookUp(ctx, host)
	isFar := func(a netip.Addr) bool { return isPrivateAddr(a) && !near(a) }
	return err == nil && len(all) > 0 && !slices.ContainsFunc(all, isFar)
}

// HasInnerName reports whether name (HOST[:PORT]/REPO) starts with a private IP address or an intranet host name. It
// does no DNS lookup.
func HasInnerName(name string) bool {
	first, _, ok := strings.Cut(name, "/")
	if !ok || !IsHost(first) {
		return false
	}
	host := bareHost(first)
	if a, err := netip.ParseAddr(host); err == nil {
		return reach.Of(a) != reach.Public
	}
	return hasPrivateName(host)
}

func (c *Client) isPrivateHost(ctx context.Context, host string) bool {
	all, err := c.lookUp(ctx, host)
	if err != nil {
		return hasPrivateName(host) // a proxy may resolve it, so judge by the name
	}
	return slices.ContainsFunc(all, isPrivateAddr)
}

func isPrivateAddr(a netip.Addr) bool { return reach.Of(a) != reach.Public }

// lookUpHost returns the addresses of host, which may itself be an IP address.
func (c Config) lookUpHost(ctx context.Context, host string) ([]netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	return c.machine().Lookup(ctx, c.Sockets, host)
}

// hasPrivateName reports whether host is a special-use name (RFC 6761, RFC 6762, RFC 8375), or has a suffix that is
// common on intranets.
func hasPrivateName(host string) bool {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	last := host[strings.LastIndexByte(host, '.')+1:]
	return !strings.Contains(host, ".") || strings.HasSuffix(host, ".home.arpa") ||
		slices.Contains([]string{"local", "localhost", "internal", "lan", "home", "corp", "intranet", "private", "test"}, last)
}
