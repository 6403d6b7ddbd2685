package authorlog

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/nodetest"
)

func TestOutages(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var o outages
		last := 0
		for _, step := range []struct {
			name               string
			after              time.Duration
			hasPeers, isOutage bool
		}{
			{"the start", 0, true, true},
			{"online", onlinePoll, true, false},
			{"a busy machine", 2 * onlinePoll, true, false},
			{"a suspend that leaves connections open", 30 * time.Second, true, true},
			{"awake", 0, true, false},
			{"the last peer leaves", 0, false, true},
		} {
			time.Sleep(step.after)
			now := o.check(step.hasPeers)
			if (now != last) != step.isOutage {
				t.Errorf("%s: period %d follows %d", step.name, now, last)
			}
			last = now
		}
	})
}

// wakingNet counts full checks of the own log by their lookups. While it is down, its peer still seems connected.
type wakingNet struct {
	*logNet
	isDown atomic.Bool
	walks  atomic.Int32
}

func (n *wakingNet) Walk(context.Context, []byte, func(peer.ID, bool)) { n.walks.Add(1) }
func (*wakingNet) IsClosest([]byte) bool                               { return false }

func (*wakingNet) Connected() []peer.ID { return []peer.ID{"\x00\x01a"} } // a valid multihash

func (n *wakingNet) Request(ctx context.Context, _ peer.ID, op string, req []byte) ([]byte, error) {
	if n.isDown.Load() {
		return nil, errors.New("network is unreachable")
	}
	return n.logNet.Request(ctx, "peer", op, req)
}

func TestSignerAsksAgainAfterASuspend(t *testing.T) {
	t.Parallel()
	net := &wakingNet{}
	net.logNet, _ = newLogNet(t, 0, 0)
	x := start(t, nodetest.OpenStores(t), fixtureConfig{Net: net, Router: net})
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
		x.Syncer.outages.checked = time.Now().Add(-step.slept)
		net.isDown.Store(step.isDown)
		must(t, x.Signer.EnsureReady(t.Context()))
		if got := net.walks.Swap(0); got != step.lookups {
			t.Errorf("%s: %d lookups, want %d", step.name, got, step.lookups)
		}
	}
}

func (*wakingNet) Nearest([]byte, int) []peer.ID { return nil }
