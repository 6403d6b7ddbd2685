package scenarios

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func TestSearchFindsReleasesBeyondTheQuota(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Configure(func(i int, cfg *node.Config) {
			cfg.FullIndex, cfg.Quota.Max = i == 1, quota.Room{Entries: 3, Bytes: 1 << 20}
		}).Start().Connect().AwaitPeers(2)
		alice, index, laptop := net.Node(0), net.Node(1), net.Node(2)
		await := func(n *testnet.Node, req api.SearchRequest, want api.Published, isBehind bool) {
			t.Helper()
			testnet.AwaitNil(t, "the search result", func() error {
				found, total, err := clientOf(n).Search(t.Context(), req)
				if total != 1 || found[0].Digest != want.Digest || (found[0].Behind != "") != isBehind {
					return fmt.Errorf("%+v: %+v, %v", req, found, err)
				}
				return nil
			})
		}
		local, remote := api.SearchRequest{Query: "app", Group: true}, api.SearchRequest{Query: "app:latest", Remote: true}
		laptop.Stop()
		alice.PublishLayout("app:1", smallImage(t, 6601))
		old := alice.PublishLayout("app:latest", smallImage(t, 6602))
		await(index, local, old, false)
		var newest api.Published
		for i := range 2 {
			newest = alice.PublishLayout("app:latest", smallImage(t, 6603+uint64(i)))
			await(index, local, newest, false)
		}

		alice.Stop()
		index.Restart()
		laptop.Start().Connect(index)
		await(laptop, local, old, true)
		await(laptop, remote, newest, false)
		laptop.PublishLayout("tool:1", smallImage(t, 6605))
		for query, want := range map[string]string{"tool": "", "app": "optional", "secret": "optional"} {
			page, err := clientOf(laptop).SearchPage(t.Context(), api.SearchRequest{Query: query})
			if got := cmp.Or(page.Remote, &api.RemoteSearch{}).State; err != nil || got != want {
				t.Errorf("%q: index nodes are %q, %v; want %q", query, got, err, want)
			}
		}
		local.Remote, local.Author = true, newest.Author
		await(laptop, local, newest, false)
		c, repo := clientOf(laptop), newest.Author+"/app"
		if s, err := c.Show(t.Context(), repo); s.Behind == "" {
			t.Errorf("show gives no warning: %v", err)
		}
		if _, err := c.Show(t.Context(), repo+":2"); !strings.Contains(fmt.Sprint(err), "behind") {
			t.Errorf("an unknown tag: %v", err)
		}
	})
}

func TestOutdatedExcerptWarns(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
			cfg.FullIndex, cfg.Quota.Max = i == 1, quota.Room{Entries: 3, Bytes: 1 << 20}
		}).Start().Connect().AwaitPeers(1)
		alice, index := net.Node(0), net.Node(1)
		for i := range 10 { // more than the index node refreshes at once
			newest := alice.PublishLayout("app:latest", smallImage(t, 6610+uint64(i)))
			time.Sleep(10 * time.Second)
			found, _, err := clientOf(index).Search(t.Context(), api.SearchRequest{Query: "app", Group: true})
			if len(found) != 1 || (found[0].Behind == "") != (found[0].Digest == newest.Digest) {
				t.Fatalf("after release %d: %+v, %v", i, found, err)
			}
		}
	})
}

// The index node's part of the log ends before latest is replaced and revoked. The laptop's ends after that.
func TestRevokedLatestHidesNoRepository(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Configure(func(i int, cfg *node.Config) {
			cfg.FullIndex, cfg.Quota.Max = i == 1, quota.Room{Entries: []int64{100, 2, 4}[i], Bytes: 1 << 20}
		}).Start().Connect().AwaitPeers(2)
		alice := net.Node(0)
		alice.PublishLayout("app:latest", smallImage(t, 6620))
		bad := alice.PublishLayout("app:latest", smallImage(t, 6621))
		time.Sleep(time.Minute)
		if _, err := clientOf(alice).Revoke(t.Context(), api.RevokeRequest{Target: bad.Digest, Reason: "broken"}); err != nil {
			t.Fatal(err)
		}
		good := alice.PublishLayout("app:2", smallImage(t, 6622))
		time.Sleep(10 * time.Minute)
		for i := 1; i < 3; i++ {
			found, _, err := clientOf(net.Node(i)).Search(t.Context(), api.SearchRequest{Query: "app", Group: true, Remote: true})
			if len(found) != 1 || found[0].Digest != good.Digest || found[0].Behind != "" {
				t.Errorf("node %d finds %+v, %v", i, found, err)
			}
		}
	})
}
