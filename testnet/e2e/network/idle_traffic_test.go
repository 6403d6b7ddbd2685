//go:build e2e

package network

import (
	"crypto/rand"
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
)

var idlePeers = flag.Int("idle-peers", 3, "number of peers in TestIdleTrafficOfAFullNode")

// This measures the traffic of a full node that holds one image of each of 100 authors, who are all offline. The twelve
// hours include one refresh of the logs, and one renewal of each DHT record.
func TestIdleTrafficOfAFullNode(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const authors = 100
		t.SetTimeout(14 * time.Hour)
		// All other nodes share t.Host, whose counter then has exactly what the user receives.
		machine := t.Network.AddHost("10.1.0.1", simnet.Link{Latency: time.Millisecond})
		net := testnet.New(t, 2+*idlePeers).Configure(func(i int, cfg *node.Config) {
			host := t.Host
			if i == 0 {
				host = machine
			}
			if i != 1 {
				cfg.LogBudget = 1
			}
			cfg.Sockets, cfg.Peer = host, []string{fmt.Sprintf("/ip4/%s/tcp/0", host.IP())}
			cfg.Site.Off, cfg.Reach, cfg.Quota.WorkBits = true, "public", -1
		}).Start().Connect()
		user, source := net.Node(0), net.Node(1)
		for i := range uint64(authors) {
			user.Fetch(releaseAsNewAuthor(t, source, i+1))
		}
		source.Stop()
		time.Sleep(30 * time.Minute)
		if l := user.Primary().Quotas.Limits(); !l.Partial || l.Authors != authors {
			t.Fatalf("the user's logs: %+v", l)
		}
		total := func() int64 { return (machine.BytesSent() + t.Host.BytesSent()) / 1000 }
		start := total()
		var hours []int64
		for range 12 {
			before := total()
			time.Sleep(time.Hour)
			hours = append(hours, total()-before)
		}
		t.Logf("%d kB sent and received in 12 h, with %d peers; by hour: %v", total()-start, len(user.Members()), hours)
	})
}

// releaseAsNewAuthor makes n hold an image and the log of its author, who has no node. It returns the image's name.
func releaseAsNewAuthor(t *sim.T, n *testnet.Node, seed uint64) string {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, l, layout := t.Context(), n.Primary().Ledger, fixture.TinyImage(seed).Lay(t)
	n.PublishLayout(fmt.Sprint("app:", seed), layout)
	key, err := ledger.GenerateKey(rand.Reader)
	must(err)
	inception := ledger.Inception{Network: l.Network(), Keys: []ledger.PublicKey{key.Public()}, Threshold: 1}
	author, err := l.Incept(ctx, inception, key)
	must(err)
	_, err = ledgertest.AppendRelease(ctx, l, author, key, testnet.NewOffer(t, layout, "app:1", nil).Release)
	must(err)
	_, err = n.Primary().Catalog.IndexLog(ctx, author, 0, 2)
	must(err)
	return string(author) + "/app:1"
}
