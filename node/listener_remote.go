package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/services"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/reach"
)

// servedMirror is where machines without a node find docker.io, if Config.Mirror names no other
// address.
const servedMirror = "127.0.0.1:5005"

// privateRanges are what Config.Serve calls "private".
func privateRanges() []netip.Prefix {
	return []netip.Prefix{
		netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("172.16.0.0/12"), netip.MustParsePrefix("192.168.0.0/16"),
		netip.MustParsePrefix("fc00::/7"), netip.MustParsePrefix("fe80::/10"),
	}
}

// otherPrivateRanges are the remaining ranges that the internet does not lead to.
func otherPrivateRanges() []netip.Prefix {
	return []netip.Prefix{netip.MustParsePrefix("100.64.0.0/10"), netip.MustParsePrefix("169.254.0.0/16"), netip.MustParsePrefix("127.0.0.0/8")}
}

// addrRanges are the addresses of machines without a node.
type addrRanges []netip.Prefix

func (r addrRanges) has(a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	return slices.ContainsFunc(r, func(p netip.Prefix) bool { return p.Contains(a) })
}

// isSite reports whether an address is in a private network that is served.
func (r addrRanges) isSite(a netip.Addr) bool { return reach.Of(a) == reach.Site && r.has(a) }

// servedRanges reads Serve.
func (c Config) servedRanges() (all addrRanges, err error) {
	var errs []error
	for _, text := range c.Serve {
		some, err := parseRange(text)
		if err == nil && !c.ServePublic && slices.ContainsFunc(some, isPublic) {
			err = fmt.Errorf("%s has public addresses, so strangers could use this node; if you want that, add --serve-public", some[0])
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("serve: %w", err))
		}
		all = append(all, some...)
	}
	return all, errors.Join(errs...)
}

func parseRange(text string) (addrRanges, error) {
	text = strings.TrimSpace(text)
	if strings.EqualFold(text, "private") {
		return privateRanges(), nil
	}
	if a, err := netip.ParseAddr(text); err == nil {
		a = a.Unmap().WithZone("")
		return addrRanges{netip.PrefixFrom(a, a.BitLen())}, nil
	}
	p, err := netip.ParsePrefix(text)
	if err != nil || p.Addr().Is4In6() {
		return nil, fmt.Errorf("%q is not a range of addresses: use a network such as 10.0.0.0/8, a single address such as 10.0.3.7, or private", text)
	}
	return addrRanges{p.Masked()}, nil
}

func isPublic(p netip.Prefix) bool {
	return !slices.ContainsFunc(append(privateRanges(), otherPrivateRanges()...), func(inner netip.Prefix) bool {
		return inner.Bits() <= p.Bits() && inner.Contains(p.Addr())
	})
}

// withServed adds the mirror that clients without a node need.
func (c Config) withServed() Config {
	if len(c.Serve) > 0 && c.Mirror == "" {
		c.Mirror = servedMirror
	}
	return c
}

func (c Config) validateServed() error {
	if len(c.Serve) > 0 && c.OnlyThisMachine {
		return errors.New("serve: it opens the registry to other machines, and only-this-machine closes it to them; use one of the two")
	}
	_, err := c.servedRanges()
	return err
}

// containerNetworks are the interfaces of the networks that containers are in by default: Docker's, and
// podman's with either of its network programs.
func containerNetworks() (all addrRanges) {
	for _, name := range []string{"docker0", "podman0", "cni-podman0"} {
		i, err := net.InterfaceByName(name)
		if err != nil {
			continue
		}
		addrs, err := i.Addrs()
		if err != nil {
			continue
		}
		for _, a := range addrs {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				all = append(all, p.Masked())
			}
		}
	}
	return all
}

// remoteListener is a listener of the registry or the mirror that others may use too.
type remoteListener struct {
	*listenerMux
	host string // whose names its clients mean
}

// listenShared is listen for the registry and the mirror, which Config.Serve opens to others.
func (n *Node) listenShared(addr, host string) (net.Listener, error) {
	d := n.registryGuard
	where, keeps := servedAddr(addr, d.Certificate != nil)
	if len(n.cfg.Serve) == 0 || where == "" {
		return n.listen(n.cfg.forContainer(addr), d)
	}
	l, err := net.Listen("tcp", where)
	if err != nil {
		return nil, err
	}
	n.onClose(l.Close)
	s := newListenerMux(l, addr, keeps)
	n.remoteListeners = append(n.remoteListeners, remoteListener{s, host})
	return d.Listen(s.local), nil
}

// servedAddr is where a listener has to be for others to reach it: "" if it stays as it was configured. An
// address that users log in to, with TLS, keeps that; the remaining ones are for everybody.
func servedAddr(addr string, hasTLS bool) (where string, keeps bool) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return "", false
	}
	ip, err := netip.ParseAddr(host)
	switch {
	case isLoopback(addr):
		return ":" + port, false
	case !hasTLS:
		return addr, false
	case err != nil || ip.IsUnspecified():
		return "", false
	}
	return ":" + port, true
}

// remoteTasks returns the servers for machines without a node.
func (n *Node) remoteTasks() (tasks []services.Task) {
	if len(n.remoteListeners) == 0 {
		return nil
	}
	all, err := n.cfg.servedRanges()
	if err != nil {
		return []services.Task{func(context.Context) error { return err }} // Validate has checked the ranges
	}
	filter := &rangeFilter{ranges: all, containers: containerNetworks, log: n.log}
	others := remoteClients{all, n.upstream, n.services.Puller.AdmitGuest}
	n.log.Info("serving public images to other machines", "ranges", strings.Join(n.cfg.Serve, ","), "registry", n.cfg.Registry, "mirror", n.cfg.Mirror)
	for _, s := range n.remoteListeners {
		tasks = append(tasks, s.run, serveHTTP(s.remote, filter.guard(n.registry.Served(s.host, others))))
	}
	return tasks
}

// remoteClients are the clients on machines without a node: nobody's login is for them, and no registry that
// only this machine can reach.
type remoteClients struct {
	ranges   addrRanges
	upstream *upstream.Client
	admit    func(ctx context.Context, name, reference string) (context.Context, error)
}

// IsGuest implements registry.Guests.
func (remoteClients) IsGuest(*http.Request) bool { return true }

// AdmitGuest implements registry.Guests.
func (s remoteClients) AdmitGuest(ctx context.Context, name, reference string) (context.Context, error) {
	host, _, _ := strings.Cut(name, "/")
	ref, err := upstream.ParseRef(name + ":latest") // whichever: only the registry counts
	if err != nil {
		return ctx, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if !s.upstream.IsFor(ctx, ref, s.ranges.isSite) {
		return ctx, fmt.Errorf("%w: %s is in a network that this node does not serve", errdefs.ErrUpstreamDenied, host)
	}
	admitted, err := s.admit(ctx, name, reference)
	if errors.Is(err, errdefs.ErrUpstreamDenied) {
		return ctx, fmt.Errorf("%w: %s requires a login for %s, and this node gives other machines only images that need none", errdefs.ErrUpstreamDenied, host, name)
	}
	return admitted, err
}
