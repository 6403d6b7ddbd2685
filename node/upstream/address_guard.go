package upstream

import (
	"errors"
	"fmt"
	"net/netip"
	"sync"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/p2p/reach"
)

// IsAccessDenied reports whether err says that this node may not read an image. That excludes api.ErrPrivateAddress,
// where the node itself ended the request and so never got the registry's decision. It also excludes a failed
// credential helper, where the registry never saw the login.
func IsAccessDenied(err error) bool {
	return errors.Is(err, api.ErrRegistryDenied) && !errors.Is(err, api.ErrPrivateAddress) && !errors.Is(err, login.ErrHelperFailed)
}

// An addressGuard decides which addresses the requests to one registry may connect to. It prevents server-side request
// forgery through redirects, token servers and DNS rebinding. It is safe for concurrent use.
type addressGuard struct {
	registry string // the registry's host[:port]
	verified bool   // whether connections to the registry verify its TLS certificate
	allowed  privateHosts
	distance func(netip.AddrPort) reach.Distance
	first    reach.Origin // how public the registry's first IP address was; used only without TLS verification

	mu sync.Mutex
	// widest is the most public kind of IP address (loopback, private or public) at which the registry was reached, or
	// reach.Link if it never was. Redirects must not lead to a more local address. It only grows, so a public registry
	// gains nothing by adding a private address to its DNS records.
	widest reach.Distance
}

// checkRegistry returns an error unless the registry itself may be dialled at addr. If its TLS certificate is
// verified, its address may change, as when the machine joins a VPN, because no other server can receive the request.
// Otherwise addr must not be more local than the registry's first address.
func (g *addressGuard) checkRegistry(host string, addr netip.AddrPort) error {
	return g.check(host, addr, func(d reach.Distance) bool { return g.verified || g.first.Found(d) })
}

// checkTarget returns an error unless host, a redirect target or token server, may be dialled at addr. It must be at
// least as public as the registry.
func (g *addressGuard) checkTarget(host string, addr netip.AddrPort) error {
	return g.check(host, addr, func(d reach.Distance) bool {
		g.mu.Lock()
		defer g.mu.Unlock()
		return d == reach.Public || (g.widest != reach.Link && d >= g.widest)
	})
}

// check returns an error unless inScope accepts addr's kind of address (loopback, private or public), or
// Config.PrivateHosts allows host or addr. It always rejects link-local addresses, where clouds have their metadata
// services.
func (g *addressGuard) check(host string, addr netip.AddrPort, inScope func(reach.Distance) bool) error {
	switch d := g.distance(addr); {
	case d == reach.Link:
		return fmt.Errorf("%w: %s is link-local", api.ErrRegistryDenied, addr.Addr())
	case inScope(d), g.allowed.contains(host, addr.Addr()):
		return nil
	}
	return &privateAddressError{registry: g.registry, host: host}
}

// reached records that the node connected to the registry at an address of kind d: loopback, private or public.
func (g *addressGuard) reached(d reach.Distance) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.widest = max(g.widest, d)
}

// A privateAddressError is an api.ErrPrivateAddress that names the setting which would allow the connection.
type privateAddressError struct{ registry, host string }

func (e *privateAddressError) Error() string {
	return fmt.Sprintf("the address is private; to allow it, add private_hosts = { %q = [%.255q] } to [upstream]",
		e.registry, e.host)
}

func (e *privateAddressError) Unwrap() []error {
	return []error{api.ErrPrivateAddress, api.ErrRegistryDenied}
}
