package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// indexedNet has a publisher of app:1 and app:2, an index node, and a laptop that keeps no stranger's log.
type indexedNet struct {
	*testnet.Net
	t                    testing.TB
	alice, index, laptop *testnet.Node
	app                  api.Published // app:2
	noRemoteSearch       bool
}

func newIndexedNet(t testing.TB) *indexedNet {
	t.Helper()
	n := &indexedNet{Net: testnet.New(t, 3), t: t}
	n.Configure(func(i int, cfg *node.Config) {
		if cfg.FullIndex = i == 1; i == 2 {
			cfg.LogBudget, cfg.NoRemoteSearch = 1, n.noRemoteSearch
		}
	}).Start().Connect().AwaitPeers(2)
	n.alice, n.index, n.laptop = n.Node(0), n.Node(1), n.Node(2)
	n.alice.PublishLayout("app:1", smallImage(t, 6501))
	n.app = n.alice.PublishLayout("app:2", smallImage(t, 6502))
	n.index.AwaitSearch("app", n.app.Digest)
	testnet.Await(t, "the laptop to leave a log out", func() bool { return n.search(api.SearchRequest{}).Remote != nil })
	return n
}

func (n *indexedNet) search(req api.SearchRequest) api.SearchPage {
	n.t.Helper()
	page, err := clientOf(n.laptop).SearchPage(n.t.Context(), req)
	if err != nil {
		n.t.Fatal(err)
	}
	return page
}

// awaitRemote repeats a remote search until it is answered in time, and checks the total.
func (n *indexedNet) awaitRemote(req api.SearchRequest, total int) (found []api.Found) {
	n.t.Helper()
	req.Remote = true
	testnet.AwaitNil(n.t, "an index node's answer", func() error {
		page := n.search(req)
		if found = page.Results; page.Remote.State != api.RemoteAnswered || page.Total != total {
			return fmt.Errorf("%+v: %+v, %d results, want %d", req, page.Remote, page.Total, total)
		}
		return nil
	})
	return found
}

// replaceIndex cuts the index node off. A hostile peer answers in its place, with the logs that it has by now.
func (n *indexedNet) replaceIndex() *testnet.Hostile {
	h := n.Hostile().Mimic(n.index)
	n.CutPeer(n.index, h.ID())
	n.Cut(n.index, n.alice)
	n.Cut(n.index, n.laptop)
	h.Connect(n.laptop)
	testnet.AwaitNil(n.t, "the announcement", func() error { return h.Host.Provide(n.t.Context(), []byte("/full-index")) })
	return h
}

func TestRemoteResultCanBeShownAndFetched(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := newIndexedNet(t)
		n.index.Fetch(n.app.Magnet)
		n.alice.Stop()
		n.laptop.PublishLayout("app:mine", smallImage(t, 6503))

		req := api.SearchRequest{Query: "app", Group: true}
		found := n.awaitRemote(req, 2)
		mine, hers := found[0], found[1]
		if mine.Ref != "me/app:mine" || mine.Via != nil || hers.Digest != n.app.Digest || hers.OtherTags != 1 ||
			!slices.Equal(hers.Via, []string{n.index.ID().String()}) {
			t.Errorf("found %+v", found)
		}
		if last := n.awaitRemote(api.SearchRequest{Query: "app", Offset: 2}, 3); len(last) != 1 {
			t.Errorf("last page: %+v", last)
		}
		if page := n.search(req); page.Total != 1 || page.Remote.State != api.RemoteAvailable {
			t.Errorf("a plain search after a remote one: %+v", page)
		}
		c := clientOf(n.laptop)
		for _, short := range []string{"app:2", hers.Author[:8] + "…" + hers.Author[len(hers.Author)-4:] + "/app:2"} {
			if names, err := c.FullImages(t.Context(), short, false); err != nil || len(names) != 1 || names[0].Name != hers.Ref {
				t.Errorf("%s expands to %+v, %v", short, names, err)
			}
		}
		testnet.AwaitNil(t, "the result to be shown", func() error {
			_, err := c.Show(t.Context(), hers.Ref)
			return err
		})
		n.laptop.Fetch(hers.Ref)
	})
}

func TestRemoteSearchFindsSharedImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n, origin := newIndexedNet(t), fixture.NewOrigin(t)
		origin.Push(smallImage(t, 6504), "1.0")
		name := origin.Host + "/org/app"
		fixture.Share(t, n.alice, api.ShareRequest{Name: name + ":1.0"})
		origin.GoOffline()

		f := n.awaitRemote(api.SearchRequest{Query: "org"}, 1)[0]
		if f.Ref != name+":1.0" || f.Shared.People != 1 || len(f.Via) != 1 {
			t.Errorf("found %+v", f)
		}
		n.awaitRemote(api.SearchRequest{Query: f.Digest}, 1)
		n.awaitRemote(api.SearchRequest{Query: "org", Platform: "linux/riscv64"}, 0)
		testnet.AwaitNil(t, "the result to be shown", func() error {
			_, err := clientOf(n.laptop).Show(t.Context(), f.Ref)
			return err
		})
		n.laptop.Fetch(name + "@" + f.Digest)
	})
}

// The only index node replays a revoked release. The search cannot notice that, but the fetch does.
func TestThreatReplayedResultIsNotFetched(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := newIndexedNet(t)
		n.CutPeer(n.alice, n.replaceIndex().ID())
		n.Cut(n.alice, n.laptop) // in a network this small, the laptop would store the revocation for the DHT
		if _, err := clientOf(n.alice).Revoke(t.Context(), api.RevokeRequest{Target: "me/app:2"}); err != nil {
			t.Fatal(err)
		}
		req := api.SearchRequest{Query: "app:2"}
		found := n.awaitRemote(req, 1)
		n.Heal(n.alice, n.laptop)
		n.laptop.Refuses(found[0].Ref, ledger.RuleUnrevoked)
		n.awaitRemote(req, 0)
	})
}

// The index node answers every query with app:2, and with a release by an author whom it made up without work.
func TestThreatLyingIndexNodeSendsSpam(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n, idler := newIndexedNet(t), testnet.Idler(t)
		madeUp := idler.History()
		madeUp.Release(testnet.Invent("app", "1"))
		prove := func(l *ledger.Ledger, author ledger.AuthorID, tag string) []byte {
			entry, err := l.Tagged(author, "app", tag)
			if err != nil {
				t.Fatal(err)
			}
			p, _, err := l.ProveCurrent(t.Context(), author, entry)
			if err != nil {
				t.Fatal(err)
			}
			return p.Encode()
		}
		spam := fmt.Appendf(nil, `{"results":[{"proof":%s},{"proof":%s}]}`,
			prove(n.alice.Primary().Ledger, ledger.AuthorID(n.app.Author), "2"), prove(madeUp.Ledger, idler.ID, "1"))
		n.replaceIndex().Answer("search", func([]byte) ([]byte, error) { return spam, nil })
		for query, total := range map[string]int{"app": 1, "postgres": 0, "app:1": 0, "app platform:linux/s390x": 0} {
			n.awaitRemote(api.SearchRequest{Query: query}, total)
		}
		block := api.BlockRequest{Target: n.app.Digest, Reason: "spam"}
		if _, err := clientOf(n.laptop).Block(t.Context(), block); err != nil {
			t.Fatal(err)
		}
		n.awaitRemote(api.SearchRequest{Query: "app"}, 0)
	})
}

func TestThreatSearchDisclosesWords(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := newIndexedNet(t)
		spy, c := n.replaceIndex(), clientOf(n.laptop)
		fixture.AddNetwork(t, c, api.NetworkRequest{Name: "acme"})
		private, err := fixture.TryPublish(t, c.In("acme"), "me/payroll:1", smallImage(t, 6505))
		if err != nil {
			t.Fatal(err)
		}
		if err := c.SetAlias(t.Context(), api.Alias{Name: "boss", Author: string(testnet.Idler(t).ID)}); err != nil {
			t.Fatal(err)
		}
		wantState := func(req api.SearchRequest, want string) {
			t.Helper()
			if got := n.search(req).Remote; (got == nil) != (want == "") || got != nil && got.State != want {
				t.Errorf("%+v: got %+v, want %q", req, got, want)
			}
		}
		wantState(api.SearchRequest{Query: "app"}, api.RemoteAvailable)
		for _, query := range []string{"acme/me/payroll", private.Digest, private.Magnet, "boss/app"} {
			wantState(api.SearchRequest{Query: query, Remote: true}, api.RemoteWithheld)
		}
		wantState(api.SearchRequest{Query: "author:boss", Remote: true}, "")
		wantState(api.SearchRequest{Signer: "trusted", Remote: true}, "")
		wantState(api.SearchRequest{Local: true, Remote: true}, "")
		req := api.SearchRequest{Query: "payroll", Remote: true}
		if _, total, err := c.In("acme").Search(t.Context(), req); err != nil || total != 1 {
			t.Errorf("in the private network: %d results, %v", total, err)
		}
		fixture.Get(t, "http://"+n.laptop.Addresses().Registry+"/v1/search?q=app&remote=true")
		if asked := spy.Asked("search"); asked > 0 {
			t.Errorf("the index node got %d queries", asked)
		}
		n.awaitRemote(api.SearchRequest{Query: "app"}, 2)

		n.noRemoteSearch = true
		n.laptop.Restart()
		wantState(req, api.RemoteOff)
	})
}

// The newest tag only inherits the words, which the index node cannot prove. It also sends the release that has them.
func TestRemoteSearchByInheritedDescription(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := newIndexedNet(t)
		req := api.PublishRequest{Source: "oci:" + smallImage(t, 6504).Dir, As: "me/app:3", Description: "clock"}
		if _, err := n.alice.Primary().Actions.Images.Publish(t.Context(), req, nil); err != nil {
			t.Fatal(err)
		}
		n.index.AwaitSearch("clock", n.alice.PublishLayout("app:4", smallImage(t, 6505)).Digest)
		for _, query := range []string{"clocks", "app"} {
			f := n.awaitRemote(api.SearchRequest{Query: query, Group: true}, 1)[0]
			if !strings.HasSuffix(f.Ref, "/app:4") || f.Description != "clock" {
				t.Errorf("%s finds %s with the description %q", query, f.Ref, f.Description)
			}
		}
	})
}

// The release that has the words was replaced, so that it has no proof of being current.
func TestRemoteSearchByDescriptionOfReplacedRelease(t *testing.T) {
	for name, entries := range map[string]int64{"whole log": 100, "excerpt": 2} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				n := &indexedNet{Net: testnet.New(t, 3), t: t}
				n.Configure(func(i int, cfg *node.Config) {
					cfg.FullIndex = i == 1
					if cfg.FullIndex {
						cfg.Quota.Max = quota.Room{Entries: entries, Bytes: 1 << 20}
					}
					if i == 2 {
						cfg.LogBudget = 1
					}
				}).Start().Connect().AwaitPeers(2)
				n.alice, n.index, n.laptop = n.Node(0), n.Node(1), n.Node(2)
				n.alice.PublishLayout("tool:1", smallImage(t, 6506))
				req := api.PublishRequest{Source: "oci:" + smallImage(t, 6504).Dir, As: "me/app:latest", Description: "walrus"}
				if _, err := n.alice.Primary().Actions.Images.Publish(t.Context(), req, nil); err != nil {
					t.Fatal(err)
				}
				newest := n.alice.PublishLayout("app:latest", smallImage(t, 6505))
				testnet.Await(t, "the index node to find the words", func() bool {
					found, _, _ := clientOf(n.index).Search(t.Context(), api.SearchRequest{Query: "walrus"})
					return len(found) == 1 && found[0].Digest == newest.Digest
				})
				n.alice.Stop()
				n.index.Restart()
				n.laptop.Connect(n.index)
				for _, group := range []bool{true, false} {
					f := n.awaitRemote(api.SearchRequest{Query: "walrus", Group: group}, 1)[0]
					if f.Digest != newest.Digest || f.Description != "walrus" {
						t.Errorf("found %s with the description %q, want %s", f.Digest, f.Description, newest.Digest)
					}
				}
			})
		})
	}
}

func TestRemoteSearchRanksLikeLocal(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := newIndexedNet(t)
		for i, ref := range []string{"ngnix:17.6", "ngnix:17.5", "ngnix:13.22"} {
			n.index.AwaitSearch("ngnix", n.alice.PublishLayout(ref, smallImage(t, 6510+uint64(i))).Digest)
		}
		n.laptop.PublishLayout("nginx:1", smallImage(t, 6515))
		for query, total := range map[string]int{"ngnix": 2, "ngnix:17": 1} {
			last := n.awaitRemote(api.SearchRequest{Query: query, Group: true}, total)[total-1]
			if !strings.HasSuffix(last.Ref, "/ngnix:17.6") || last.LooksLike != "me/nginx" {
				t.Errorf("%s: the last row is %s, and looks like %q", query, last.Ref, last.LooksLike)
			}
		}
		n.awaitRemote(api.SearchRequest{Query: "ngnix:17", Line: true}, 2)
		n.awaitRemote(api.SearchRequest{Query: "ngnix:17"}, 0)
		n.awaitRemote(api.SearchRequest{Query: "ngnix tag:17", Group: true}, 0)
	})
}
