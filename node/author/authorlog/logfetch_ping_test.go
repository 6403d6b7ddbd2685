package authorlog_test

import (
	"context"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// deadConnection is a network with one peer, which has left.
type deadConnection struct {
	peers.Network
	onRequest func(op string)
}

func (deadConnection) IsOnline() bool { return true }

func (deadConnection) ID() peer.ID          { return "self" }
func (deadConnection) Connected() []peer.ID { return []peer.ID{"gone"} }

func (deadConnection) FindProviders(context.Context, []byte, int) <-chan peer.AddrInfo {
	none := make(chan peer.AddrInfo)
	close(none)
	return none
}

func (n deadConnection) Request(_ context.Context, _ peer.ID, op string, _ []byte) ([]byte, error) {
	n.onRequest(op)
	return nil, context.DeadlineExceeded
}

// Entries are requested under the log's lock, where a silent peer would block all others.
func TestFetchLogSkipsSilentPeer(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	net := deadConnection{onRequest: func(op string) {
		if op == peers.OpLog {
			t.Error("a silent peer was asked for entries")
		}
		cancel()
	}}
	logs := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{Net: net})
	logs.Syncer.FetchLog(ctx, logs.Me.ID)
	if ctx.Err() == nil {
		t.Error("the peer was not tried")
	}
}
