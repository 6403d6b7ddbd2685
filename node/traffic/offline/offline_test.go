package offline_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/offline"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

func newPeers() *peers.Peers {
	deps := peers.Deps{Net: offline.Network{}, Reputation: reputation.New(reputation.Config{})}
	return peers.New(deps, slog.New(slog.DiscardHandler))
}

func TestSearchesDoNotWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		ps, keys, began := newPeers(), [][]byte{[]byte("key")}, time.Now()
		ask := func(p peer.ID) { t.Errorf("a search found %q, want no peer", p) }
		ps.EachPeerOf(ctx, keys, ask, nil)
		ps.EachPeerOnce(ctx, keys, ask)
		for p := range ps.Providers(ctx, keys) {
			ask(p)
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("the searches took %v, want no wait", took)
		}
	})
}

func TestRequestsFail(t *testing.T) {
	t.Parallel()
	ps := newPeers()
	if err := ps.Ping(t.Context(), "peer"); !errors.Is(err, api.ErrOffline) {
		t.Errorf("Ping() = %v, want %v", err, api.ErrOffline)
	}
	const addr = "/ip4/127.0.0.1/tcp/1/p2p/QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N"
	if err := ps.Connect(t.Context(), addr); !errors.Is(err, api.ErrOffline) {
		t.Errorf("Connect(%q) = %v, want %v", addr, err, api.ErrOffline)
	}
}

// The status of an offline node omits its peer ID, because that prints as "".
func TestIDIsEmpty(t *testing.T) {
	t.Parallel()
	if id := (offline.Network{}).ID().String(); id != "" {
		t.Errorf("ID() = %q, want none", id)
	}
}
