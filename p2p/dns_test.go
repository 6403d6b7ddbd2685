package p2p

import (
	"context"
	"net/netip"
	"testing"

	ma "github.com/multiformats/go-multiaddr"

	"github.com/dockchains/dockchain/internal/sockets"
)

// fixedDNS resolves every name to one address.
type fixedDNS struct{ sockets.Stack }

func (fixedDNS) Lookup(context.Context, string) ([]netip.Addr, error) {
	return []netip.Addr{netip.MustParseAddr("10.0.0.7")}, nil
}

func TestNamesResolveOnTheStack(t *testing.T) {
	t.Parallel()
	got, err := resolve(t.Context(), dnsResolver(fixedDNS{}), ma.StringCast("/dns4/localhost/tcp/4747"))
	if want := "/ip4/10.0.0.7/tcp/4747"; err != nil || len(got) != 1 || got[0].String() != want {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}
}
