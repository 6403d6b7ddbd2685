package authorlog_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// wakingNet counts full checks of the own log by their lookups. While it is down, its peer still seems connected.
type wakingNet struct {
	peers.Network
	isDown atomic.Bool
	walks  atomic.Int32
}

func (*wakingNet) IsOnline() bool { return true }

func (n *wakingNet) Walk(context.Context, []byte, func(peer.ID, bool)) { n.walks.Add(1) }
func (*wakingNet) IsOutside(peer.ID) bool                              { return true }
func (*wakingNet) ExpectsOutside() bool                                { return false }
func (*wakingNet) IsClosest([]byte) bool                               { return false }

func (*wakingNet) Connected() []peer.ID { return []peer.ID{"\x00\x01a"} } // a valid multihash

func (n *wakingNet) Request(ctx context.Context, _ peer.ID, op string, req []byte) ([]byte, error) {
	if n.isDown.Load() {
		return nil, errors.New("network is unreachable")
	}
	return n.Network.Request(ctx, "peer", op, req)
}

func TestSignerAsksAgainAfterASuspend(t *testing.T) {
	t.Parallel()
	net := &wakingNet{Network: authorlog.NewEmptyNet(t)}
	x := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{Net: net, Router: net})
	for _, step := range []struct {
		name    string
		slept   time.Duration
		isDown  bool
		lookups int32
	}{
		{"the start", time.Hour, false, 1},
		{"online", 0, false, 0},
		{"awake without a network", time.Hour, true, 1},
		{"the network is back", 0, false, 1},
		{"online again", 0, false, 0},
	} {
		x.Syncer.SimulateSuspend(step.slept)
		net.isDown.Store(step.isDown)
		if err := x.Signer.EnsureReady(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := net.walks.Swap(0); got != step.lookups {
			t.Errorf("%s: %d lookups, want %d", step.name, got, step.lookups)
		}
	}
}

func (*wakingNet) Nearest([]byte, int) []peer.ID { return nil }
