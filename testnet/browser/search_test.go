//go:build e2e

package browser_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// newPartialNode returns a node that keeps only its own log, with me/apple:1, and an index node with three tags of app.
func newPartialNode(t *testing.T, noRemoteSearch bool) (laptop, index *testnet.Node) {
	t.Helper()
	nodes := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
		if cfg.FullIndex = i == 1; i == 0 {
			cfg.LogBudget, cfg.NoRemoteSearch = 1, noRemoteSearch
		}
	}).Start().Connect().AwaitPeers(1)
	laptop, index = nodes.Node(0), nodes.Node(1)
	laptop.Publish("apple:1", testnet.Image{Seed: 9, Layers: []int64{100}})
	for i := range uint64(3) {
		index.Publish(fmt.Sprint("app:", i+1), testnet.Image{Seed: i, Layers: []int64{100}})
	}
	c := api.NewSocketClient(laptop.Addresses().Socket)
	defer c.Close()
	testnet.Await(t, "a log to be left out", func() bool {
		page, err := c.SearchPage(t.Context(), api.SearchRequest{})
		return err == nil && page.Remote != nil
	})
	return laptop, index
}

// controlRemoteSearch records the queries that go to index nodes in sent, and holds the typing pauses until endPauses
// is called. While retry is true, it repeats searches whose deadline a busy index node missed.
const controlRemoteSearch = `(() => {
	const {fetch, setTimeout} = window, pauses = [];
	Object.assign(window, {
		sent: [], retry: true, pauses,
		endPauses: () => pauses.splice(0).map(f => f()).length,
		setTimeout: (f, ms) => ms === 800 ? pauses.push(f) : setTimeout(f, ms),
		async fetch(url, options) {
			const params = new URL(url, location).searchParams;
			if (!params.has("remote")) return fetch(url, options);
			sent.push(params.get("q"));
			for (;;) {
				const response = await fetch(url, options);
				if (!retry || (await response.clone().json()).remote?.state !== "unanswered") return response;
			}
		},
	});
	return true;
})()`

// lists waits until the rows' names, without authors and joined by commas, match a regular expression.
func (b *tab) lists(pattern string) {
	b.t.Helper()
	const names = `[...document.querySelectorAll(".rows .name")].map(e => e.textContent.split("/").pop()).join()`
	b.holds("the rows "+pattern, "/^"+pattern+"$/.test("+names+")")
}

func TestRemoteSearch(t *testing.T) {
	for _, s := range []size{desk, phone} {
		t.Run(s.name, func(t *testing.T) {
			laptop, _ := newPartialNode(t, false)
			b := openImages(t, browser(t, s), s, link(t, laptop))
			b.says("strangers see your words")
			has[bool](b, controlRemoteSearch)
			for i, letter := range "app" {
				b.do("typing", chromedp.SendKeys(chromedp.CSS("#words"), string(letter)))
				b.holds("a local search", fmt.Sprint("pauses.length === ", i+1))
			}
			b.lists("apple:1")
			b.do("going to the local row", chromedp.KeyEvent(kb.ArrowDown))
			b.holds("the pauses to end", "endPauses()")
			b.lists("app:3 and about 2 more tags,apple:1")
			if sent := has[[]string](b, "sent"); !slices.Equal(sent, []string{"app"}) {
				t.Errorf("index nodes got %q", sent)
			}
			b.holds("the focus to stay", `document.activeElement.textContent === "me/apple:1"`)
			b.says("1 of 1 answered")
			b.says("from 1 index node")
			b.fits("remote results")
			if found := has[[]string](b, faults); len(found) > 0 {
				t.Errorf("remote results: %q", found)
			}

			b.do("opening the tags", chromedp.Click(chromedp.CSS(".rows .small a")))
			b.holds("the pause to end", "endPauses()")
			b.lists(`app:\d,app:\d,app:\d`)
			b.do("opening one", chromedp.Click(chromedp.CSS(".rows .open")))
			b.press("Fetch to this node")
			b.press("Pin")
			b.onlyHere(laptop)
		})
	}
}

func TestSearchAmongMembersAsksNoIndexNode(t *testing.T) {
	b := openImages(t, browser(t, phone), phone, link(t, newOffice(t, "laptop", "desk").Node(0)))
	has[bool](b, controlRemoteSearch)
	b.do("searching without a pause", chromedp.SendKeys(chromedp.CSS("#words"), "app"+kb.Enter))
	b.holds("the members' answer", `performance.getEntriesByType("resource").some(r => /search\?.*site=/.test(r.name))`)
	if sent := has[[]string](b, "sent"); len(sent) > 0 {
		t.Errorf("index nodes may get %q", sent)
	}
}

func TestIncompleteSearch(t *testing.T) {
	for reason, off := range map[string]bool{"no index node answered": false, "remote search is off": true} {
		t.Run(reason, func(t *testing.T) {
			laptop, index := newPartialNode(t, off)
			index.Stop()
			b := openImages(t, browser(t, phone), phone, link(t, laptop))
			b.says("saved today")
			has[bool](b, controlRemoteSearch+"; retry = false")
			b.do("searching without a pause", chromedp.SendKeys(chromedp.CSS("#words"), "app"+kb.Enter))
			b.says("The search is incomplete: " + reason)
			b.lists("apple:1")
		})
	}
}

// The next page continues the merged list, and repeats no local row that a remote one pushed onto it.
func TestMoreResults(t *testing.T) {
	laptop, _ := newPartialNode(t, false)
	for i := range 26 {
		laptop.Publish(fmt.Sprintf("apple%d:1", i), testnet.Image{Seed: 9, Layers: []int64{100}})
	}
	b := openImages(t, browser(t, desk), desk, link(t, laptop))
	b.says("27 results")
	has[bool](b, controlRemoteSearch)
	b.do("searching", chromedp.SendKeys(chromedp.CSS("#words"), "app"+kb.Enter))
	b.says("28 results")
	b.press("More")
	b.lists(`app:3 and about 2 more tags(,apple\d*:1){27}`)
}
