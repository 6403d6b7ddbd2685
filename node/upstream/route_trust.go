package upstream

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

// locationTTL is how long the client caches whether a host name means this machine.
const locationTTL = time.Minute

// Verifies reports whether every endpoint that may resolve ref's tags must present a valid TLS certificate.
func (c *Client) Verifies(ref Ref) bool {
	r, err := c.routeOf(ref)
	return err == nil && !slices.ContainsFunc(r.reachable(ref), c.resolvesUnverified)
}

func (c *Client) resolvesUnverified(p endpoint) bool {
	h := p.settings()
	return h.Resolve && (p.scheme == "http" || h.TryTLS || h.TLS.SkipVerify || c.isInsecureWith(p.host, h))
}

// via returns the facts about an answer from p.
func (c *Client) via(p endpoint) (facts login.Sent) {
	if p.ns != "" {
		facts |= login.ViaOtherHost
	}
	if p.isPassedOnMirror {
		facts |= login.ViaPassedOnMirror
	}
	if c.resolvesUnverified(p) {
		facts |= login.ViaUnverified
	}
	return facts
}

// Route describes the endpoints of ref's registry to the other packages of this module.
func (c *Client) Route(ctx context.Context, ref Ref) machine.Route {
	r, err := c.markedRouteOf(ctx, ref)
	others := r.withoutPassedOnMirrors()
	isFree := func(p endpoint) bool { return !r.isServer(p) && !c.countsPulls(p) }
	route := machine.Route{
		HasMirrors:     c.hasPassedOnHosts(r),
		HasFreeMirror:  slices.ContainsFunc(r.mirrors, isFree),
		VerifiesServer: err == nil && !slices.ContainsFunc(others.reachable(ref), c.resolvesUnverified),
		IsReplaced:     r.instead,
	}
	r, err = c.clientRouteOf(ref)
	route.IsAlias = err != nil || r.server.ns != "" || (len(r.mirrors) > 0 && !c.isRealRegistry(ctx, ref))
	return route
}

// ClientsVerify reports whether this machine's Docker and containerd are known to reject the certificates that c
// rejects for ref's registry.
func (c *Client) ClientsVerify(ref Ref) bool {
	if _, isReplaced, _ := c.endpointOf(ref); isReplaced { // the clients ask another server
		return false
	}
	if c.cfg.MachineDir != "" {
		return c.cfg.machine().CAs() != nil
	}
	return c.passedOn.ClientsVerify(ref.registry())
}

// IsThisMachine reports whether ref's registry is another one on every machine: its name leads to loopback, or is
// only an alias of such an address. A local proxy or mirror of a real registry does not count.
func (c *Client) IsThisMachine(ctx context.Context, ref Ref) bool {
	if ref.isHub() {
		return false
	}
	if name := c.locate(ctx, ref.Host); name.resolves {
		return name.isLoopback
	}
	r, err := c.routeOf(ref)
	if err != nil || r.instead {
		return false
	}
	isLocal := func(p endpoint) bool { return c.locate(ctx, p.host).isLoopback }
	// Without DNS, a real registry's name does not resolve either.
	return isLocal(r.server) || (hasPrivateName(bareHost(ref.Host)) && slices.ContainsFunc(r.mirrors, isLocal))
}

// Alias returns a hash of the other servers that resolve ref's tags since "dockchain setup", or "". Machines with
// different aliases may mean different images by one tag. The mirrors of Docker Hub and Config.Instead do not count.
func (c *Client) Alias(ref Ref) string {
	if c.cfg.MachineDir != "" {
		return ""
	}
	r, _ := c.clientRouteOf(ref) // requests report the error
	if ref.isHub() {
		r.mirrors = nil
	}
	var servers []string
	for _, p := range append(r.mirrors, r.server) {
		if p.ns != "" && p.settings().Resolve {
			servers = append(servers, p.host+p.settings().URL.Path)
		}
	}
	if servers == nil {
		return ""
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(servers, " "))))
}

// isOnlyAlias reports whether ref's registry seems to exist only in the [host] tables that setup has passed on, as in
// kind's local registry. It is for a registry that has such tables.
func (c *Client) isOnlyAlias(ctx context.Context, ref Ref) bool {
	if c.cfg.MachineDir != "" || ref.isHub() {
		return false
	}
	name := c.locate(ctx, ref.Host)
	return !name.resolves || name.isLoopback
}

// A location says where a host name leads.
type location struct {
	resolves, isLoopback bool
	until                time.Time
}

// locate looks up host[:port]. Without an answer, the earlier result stands.
func (c *Client) locate(ctx context.Context, host string) location {
	if isLoopback(host) || strings.HasSuffix(bareHost(host), ".localhost") {
		return location{resolves: true, isLoopback: true}
	}
	host = bareHost(host)
	known, _ := c.locations.Get(host)
	if c.cfg.Now().Before(known.until) {
		return known
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recheckTimeout) // other callers rely on the result
	defer cancel()
	if all, err := c.lookUp(ctx, host); err == nil {
		known.resolves = true
		known.isLoopback = slices.ContainsFunc(all, func(a netip.Addr) bool {
			return a.IsLoopback() || a.Unmap().IsUnspecified()
		})
	}
	known.until = c.cfg.Now().Add(locationTTL)
	c.locations.Set(host, known)
	return known
}
