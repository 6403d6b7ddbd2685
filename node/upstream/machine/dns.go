package machine

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/internal/sockets"
)

// Lookup returns the addresses of host from /etc/hosts or the machine's name servers. Without a resolv.conf, it uses
// the stack's resolver.
func (d Dir) Lookup(ctx context.Context, stack sockets.Stack, host string) ([]netip.Addr, error) {
	conf, ok := d.resolvConf()
	if !ok {
		return sockets.OrSystem(stack).Lookup(ctx, host)
	}
	found, err := conf.lookup(ctx, host)
	return found.addrs, err
}

// Dial connects to address with dialer, and resolves the host as Lookup does.
func (d Dir) Dial(ctx context.Context, stack sockets.Stack, dialer net.Dialer, network, address string) (net.Conn, error) {
	conf, ok := d.resolvConf()
	host, port, err := net.SplitHostPort(address)
	if !ok || err != nil {
		return sockets.OrSystem(stack).Dial(ctx, dialer, network, address)
	}
	if dialer.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, dialer.Timeout)
		defer cancel()
	}
	found, err := conf.lookup(ctx, host)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	// A Dialer accepts no list of addresses. Repeating the successful query keeps its fallback between them (RFC 6555).
	dialer.Resolver = found.resolver
	return sockets.OrSystem(stack).Dial(ctx, dialer, network, net.JoinHostPort(found.name, port))
}

func (d Dir) resolvConf() (_ resolvConf, ok bool) {
	if d == "" {
		return resolvConf{}, false
	}
	text, err := os.ReadFile(filepath.Join(string(d), "resolv.conf"))
	return parseResolvConf(string(text)), err == nil
}

// An answer holds the addresses of a host, and the query that found them.
type answer struct {
	resolver *net.Resolver
	name     string
	addrs    []netip.Addr
}

func ask(ctx context.Context, r *net.Resolver, name string) (answer, error) {
	addrs, err := r.LookupNetIP(ctx, "ip", name)
	return answer{r, name, addrs}, err
}

// lookup tries /etc/hosts, and then each candidate name. The error means "not found" only if that holds for all names.
func (c resolvConf) lookup(ctx context.Context, host string) (answer, error) {
	if found, err := ask(ctx, offlineResolver(), host); err == nil {
		return found, nil
	}
	failure := &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	for _, name := range c.candidates(host) {
		found, err := c.query(ctx, name)
		if err == nil {
			return found, nil
		}
		if dns, ok := errors.AsType[*net.DNSError](err); ok && failure.IsNotFound {
			*failure = *dns
			failure.Name, failure.Server = host, "the machine's name servers" // package net names the container's
		}
	}
	return answer{}, failure
}

// query asks the servers in turn, until one has the name's addresses or says that it does not exist.
func (c resolvConf) query(ctx context.Context, name string) (found answer, err error) {
	for _, server := range slices.Repeat(c.servers, c.attempts) {
		attempt, cancel := context.WithTimeout(ctx, c.timeout)
		found, err = ask(attempt, resolverAt(server), name)
		cancel()
		if dns, ok := errors.AsType[*net.DNSError](err); !ok || dns.IsNotFound || ctx.Err() != nil {
			break
		}
	}
	return found, err
}

// resolverAt returns a resolver that sends all queries to server.
func resolverAt(server netip.AddrPort) *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server.String())
	}}
}

// offlineResolver returns a resolver that knows only IP addresses and /etc/hosts.
func offlineResolver() *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.ErrUnsupported
	}}
}
