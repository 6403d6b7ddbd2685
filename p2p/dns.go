package p2p

import (
	"context"
	"errors"
	"net"

	madns "github.com/multiformats/go-multiaddr-dns"

	"github.com/dockchains/dockchain/internal/sockets"
)

// dnsResolver returns the resolver for names in multiaddrs.
func dnsResolver(stack sockets.Stack) *madns.Resolver {
	if stack == nil {
		return madns.DefaultResolver
	}
	r, _ := madns.NewResolver(madns.WithDefaultResolver(stackResolver{stack})) // this option never fails
	return r
}

// A stackResolver is a madns.BasicResolver without TXT records.
type stackResolver struct{ stack sockets.Stack }

func (r stackResolver) LookupIPAddr(ctx context.Context, host string) (addrs []net.IPAddr, err error) {
	ips, err := r.stack.Lookup(ctx, host)
	for _, ip := range ips {
		addrs = append(addrs, net.IPAddr{IP: ip.AsSlice(), Zone: ip.Zone()})
	}
	return addrs, err
}

func (stackResolver) LookupTXT(context.Context, string) ([]string, error) {
	return nil, errors.ErrUnsupported
}
