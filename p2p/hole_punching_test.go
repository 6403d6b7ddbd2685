package p2p

import (
	"slices"
	"testing"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/p2p/protocol/holepunch"
)

func TestHolePunchingStartsWithoutPublicAddress(t *testing.T) {
	t.Parallel()
	opts := []libp2p.Option{libp2p.NoListenAddrs, libp2p.EnableHolePunching()}
	h, err := newPunchingHost(newAddrPolicy(Config{}), opts)
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	if !slices.Contains(h.Mux().Protocols(), holepunch.Protocol) {
		t.Error("hole punching has not started")
	}
	if err := listen(h, []string{"/ip4/127.0.0.1/tcp/0"}); err != nil {
		t.Fatal(err)
	}
	if addrs := slices.Concat(h.Addrs(), h.Peerstore().Addrs(h.ID())); slices.ContainsFunc(addrs, isPublic) {
		t.Errorf("the placeholder is among %v", addrs)
	}
}
