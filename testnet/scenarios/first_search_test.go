package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
)

func TestFirstSearchWaitsForFirstPeer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const serverAddr = "/ip4/11.0.0.1/tcp/4747"
		host, bootstrap := t.Network.AddHost("11.0.0.1", simnet.Link{}), []string(nil)
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
			cfg.Sockets, cfg.Bootstrap = host, bootstrap
			cfg.Peer = []string{fmt.Sprintf("/ip4/%s/tcp/4747", host.IP())}
		}).Start()
		server := net.Node(0)
		// start adds a node whose round trip to the server takes rtt.
		start := func(rtt time.Duration, peer string) *testnet.Node {
			host = t.Network.AddHost(fmt.Sprintf("11.0.%d.1", len(net.Nodes())), simnet.Link{Latency: rtt / 2})
			bootstrap = []string{peer}
			return net.Add()
		}
		type outcome struct {
			total      int
			catchingUp bool
		}
		check := func(what string, n *testnet.Node, req api.SearchRequest, want outcome, limit time.Duration) {
			t.Helper()
			began := time.Now()
			page, err := clientOf(n).SearchPage(t.Context(), req)
			got, took := outcome{page.Total, page.CatchingUp}, time.Since(began)
			if err != nil || got != want || took > limit {
				t.Errorf("%s: %+v after %s, %v; want %+v within %s", what, got, took, err, want, limit)
			}
		}
		const atOnce = 10 * time.Millisecond
		app, other := api.SearchRequest{Query: "app"}, api.SearchRequest{Query: "walrus"}

		check("a lone node", server, app, outcome{}, atOnce)
		server.PublishLayout("app:1", smallImage(t, 7901))

		for _, addr := range []string{server.Addr(), serverAddr} {
			n := start(150*time.Millisecond, addr)
			check("only stored images", n, api.SearchRequest{Query: "app", Local: true}, outcome{}, atOnce)
			check("the first search, by "+addr, n, app, outcome{total: 1}, 3*time.Second)
			check("a later search", n, other, outcome{}, atOnce)
			n.Stop()
		}

		far := start(1500*time.Millisecond, server.Addr())
		check("behind a slow link", far, app, outcome{catchingUp: true}, 5*time.Second+atOnce)
		check("the next search there", far, app, outcome{catchingUp: true}, atOnce)
		far.AwaitPeers(1)
		far.Stop()

		addr := server.Addr()
		server.Stop()
		orphan := start(150*time.Millisecond, addr)
		check("while the dial fails", orphan, app, outcome{catchingUp: true}, time.Second)
		check("after the dial has failed", orphan, app, outcome{}, atOnce)
	})
}
