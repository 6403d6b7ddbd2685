package upstream

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/p2p/reach"
)

const (
	// resolveTimeout bounds the question where a registry is.
	resolveTimeout = 3 * time.Second
	// privateAddrTTL is how long the answer counts.
	privateAddrTTL = 10 * time.Minute
)

type privateAddrResult struct {
	private bool
	until   time.Time
}

// IsInner reports whether a registry stands where only some can ask it: on this machine, in a private
// network, or behind a VPN. What it gives without a login is not for everybody who is near.
func (c *Client) IsInner(ctx context.Context, ref Ref) bool {
	p, _, err := c.endpointOf(ref)
	if err != nil {
		return true
	}
	host, now := bareHost(p.host), c.cfg.Now()
	known, ok := c.privateAddrs.Get(host)
	if ok && now.Before(known.until) {
		return known.private
	}
	a := privateAddrResult{isPrivateHost(ctx, host), now.Add(privateAddrTTL)}
	c.privateAddrs.Set(host, a)
	return a.private
}

// IsFor reports whether clients on other machines can be expected to reach a registry without this one: it
// is on the internet, or in a private network of which near has the addresses. A mirror that this user has
// in place of a registry is for everybody.
func (c *Client) IsFor(ctx context.Context, ref Ref, near func(netip.Addr) bool) bool {
	p, mirrored, err := c.endpointOf(ref)
	if err != nil || mirrored || !c.IsInner(ctx, ref) {
		return err == nil
	}
	host := bareHost(p.host)
	all, err := []netip.Addr{}, error(nil)
	if a, parseErr := netip.ParseAddr(host); parseErr == nil {
		all = append(all, a)
	} else {
		ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
		defer cancel()
		all, err = net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	}
	isFar := func(a netip.Addr) bool { return reach.Of(a) != reach.Public && !near(a) }
	return err == nil && len(all) > 0 && !slices.ContainsFunc(all, isFar)
}

// HasInnerName reports whether a name begins with a registry of which the name alone says that only some
// can ask it: HOST[:PORT]/REPO.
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

func isPrivateHost(ctx context.Context, host string) bool {
	if a, err := netip.ParseAddr(host); err == nil {
		return reach.Of(a) != reach.Public
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	all, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return hasPrivateName(host) // a proxy finds it
	}
	return slices.ContainsFunc(all, func(a netip.Addr) bool { return reach.Of(a) != reach.Public })
}

// hasPrivateName knows names that mean nothing on the internet (RFC 6761, RFC 6762, RFC 8375), and those
// that companies use for such.
func hasPrivateName(host string) bool {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	last := host[strings.LastIndexByte(host, '.')+1:]
	return !strings.Contains(host, ".") || strings.HasSuffix(host, ".home.arpa") ||
		slices.Contains([]string{"local", "localhost", "internal", "lan", "home", "corp", "intranet", "private", "test"}, last)
}
