//go:build e2e

package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

const (
	published  = "What have you published?"
	othersHold = "Do others hold it?"
	keeperHas  = "Does your keeper have it all?"
)

func smallImage(seed int) testnet.Image {
	return testnet.Image{Seed: uint64(seed), Layers: []int64{5000}}
}

// An author's releases take the place of the cache's figures, until a client pulls.
func TestOverviewOfAuthor(t *testing.T) {
	s := newOffice(t, "laptop")
	repositories := strings.Fields("api web worker tools/migrate postgres redis base")
	layout := smallImage(1).Lay(t)
	for i := range 165 {
		s.Node(0).PublishLayout(fmt.Sprintf("%s:1.%d", repositories[i%7], i/7), layout)
	}
	b := open(t, browser(t, desk), desk, link(t, s.Node(0)))
	b.answers(published, "165 releases")
	b.answers(othersHold, "165 only here")
	b.cardSays("Problems", "not connected to any peer")
	b.cardSays("Your repositories", "me/tools/migrate", "1.23", "only here: all 24")
	if strings.Contains(b.text(), saves) {
		t.Error("the overview shows an unused cache")
	}
	b.checkBothSizes("overview author")

	s.push(apiImage, 100_000)
	s.pull(apiImage, 0)
	b.setHidden(false)
	b.answers(survives, "Yes")
	b.checkBothSizes("overview author and cache")
	b.press("me/web")
	b.says("web:1.23")
	b.onlyHere(s.Node(0))
}

func TestOverviewWithKeeper(t *testing.T) {
	server := testnet.New(t, 1).Start().Node(0)
	laptop := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Keeper, cfg.Storage.CheckEvery = []string{server.Addr()}, 2*time.Second
	}).Start().Node(0)
	alice := string(laptop.Primary().Me.ID)
	refused := func(name string) {
		t.Helper()
		req := api.PublishRequest{As: name, Source: "oci:" + smallImage(9).Lay(t).Dir}
		if _, err := laptop.Primary().Actions.Images.Publish(t.Context(), req, nil); err == nil {
			t.Fatalf("%s was published", name)
		}
	}
	refused("me/app:1")
	if err := server.Primary().Actions.People.SetAlias(t.Context(), api.Alias{Name: "alice", Author: alice}); err != nil {
		t.Fatal(err)
	}
	if _, err := server.Primary().Actions.Images.Pin(t.Context(), api.PinRequest{Target: "alice/app:*", Follow: true}, nil); err != nil {
		t.Fatal(err)
	}
	laptop.Publish("app:1", smallImage(1))
	laptop.Publish("app:2", smallImage(2))
	b := open(t, browser(t, desk), desk, link(t, laptop))
	b.answers(keeperHas, "Yes")
	b.answers(works, "YesConnected to 1 peer")
	b.checkBothSizes("overview keeper complete")

	refused("me/web:1")
	refused("me/web:1")
	unkept := api.PublishRequest{As: "me/web:1"}
	unkept.Keeper = "none"
	publish(t, laptop, unkept, smallImage(3))

	k := open(t, browser(t, desk), desk, link(t, server))
	k.answers("Is anything missing?", "No")
	k.cardSays("Kept authors", "alice", "2 images", "kB")
	k.cardSays("Recent refusals", "no follow rule for web:1", "2 times", "A stranger, as alice")
	k.checkBothSizes("overview keeper refusals")
	server.Publish("base:1", smallImage(4))
	k.setHidden(false)
	k.answers(published, "1 release")
	k.checkBothSizes("overview both roles")

	b.setHidden(false)
	b.answers(keeperHas, "It lacks 1")
	b.cardSays("Problems", "lacked me/web:1")
	b.cardSays("Your keeper", "pin --follow '"+alice+"/*'")
	if strings.Contains(b.text(), "/*' --home") {
		t.Error("the command for the keeper names this machine's data directory")
	}
	b.checkBothSizes("overview keeper behind")
	server.Stop()
	b.setHidden(false)
	b.answers(keeperHas, "UnknownNo contact. It had 2 of 3")
	b.checkBothSizes("overview keeper absent")
}

// The test fakes the API response.
func TestNamesOfRolesStayText(t *testing.T) {
	const markup = `<img src=x>`
	b := open(t, browser(t, desk), desk, link(t, newOffice(t, "server").Node(0)))
	b.answers(happens, "Idle")
	has[bool](b, `(() => {
		const {fetch} = window, name = `+quote(markup)+`, now = new Date().toISOString();
		const tags = [name, "x".repeat(128), "3", "4", "5"], counts = {releases: 900, only_here: 7, keeper_lacks: 7};
		const roles = {
			publishing: {
				...counts, repositories_total: 70, keeper: {host: name},
				repositories: [{...counts, name, published: now, tags, only_here_tags: tags, keeper_lacks_tags: tags}],
			},
			keeping: {
				authors_total: 70, images: 90, missing: 8, bytes: 1e10, refusals: [{name, reason: tags.join(), last: now}],
				authors: [
					{author: "a", name, images: 90, bytes: 1e10, missing: 8, missing_names: tags},
					{author: "b", name: "b".repeat(59), bytes: 0, missing_log: true},
				],
			},
		};
		window.fetch = async (url, options) => {
			const res = await fetch(url, options);
			return url.includes("overview") ? Response.json({...await res.json(), ...roles}) : res;
		};
		return true;
	})()`)
	b.setHidden(false)
	for _, title := range []string{"Your repositories", "Your keeper", "Kept authors", "Recent refusals"} {
		b.cardSays(title, markup)
	}
	b.cardSays("Kept authors", "5 and 3 more", "log has not arrived")
	if has[bool](b, `!!document.querySelector("main img")`) {
		t.Error("a name became markup")
	}
	b.checkBothSizes("overview roles markup")
}

func TestEnterOpensPastedLink(t *testing.T) {
	n := testnet.New(t, 1).Start().Node(0)
	p := publish(t, n, api.PublishRequest{As: "me/app:1", Readme: "Only in the README"}, smallImage(1))
	b := open(t, browser(t, desk), desk, link(t, n))
	b.says(works)
	b.do("pasting", chromedp.KeyEvent(kb.Escape), insertText(p.Magnet))
	b.says("Only in the README")
	b.do("pressing Enter", chromedp.KeyEvent(kb.Enter))
	b.holds("the image to stay", `location.hash.startsWith("#/image/magnet")`)
	has[bool](b, `history.back() ?? true`)
	b.says(works)
	b.do("pressing Enter", chromedp.KeyEvent(kb.Enter))
	b.says("Only in the README")
}
