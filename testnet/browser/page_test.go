//go:build e2e

package browser_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// pair is a publisher and a reader, who calls the other alice.
func pair(t *testing.T) (alice, reader *testnet.Node) {
	t.Helper()
	testenv.Program(t, "chromium")
	port := freePort(t)
	nodes := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
		if i == 1 {
			cfg.API = "127.0.0.1:" + port // the same after a restart
		}
	}).Start().Connect().AwaitPeers(1)
	alice, reader = nodes.Node(0), nodes.Node(1)
	me, err := alice.Primary().Signer.Author(t.Context(), "me")
	if err != nil {
		t.Fatal(err)
	}
	if err := reader.Primary().Actions.People.SetAlias(t.Context(), api.Alias{Name: "alice", Author: me.Author}); err != nil {
		t.Fatal(err)
	}
	return alice, reader
}

// givenPorts counts those of freePort.
var givenPorts atomic.Int32

// freePort is one that the system gives nobody who asks for any, and that no other test has.
func freePort(t *testing.T) string {
	t.Helper()
	for range 1000 {
		port := 20_000 + os.Getpid()%10_000 + int(givenPorts.Add(1))
		if l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			defer l.Close()
			return strconv.Itoa(port)
		}
	}
	t.Fatal("no port is free")
	return ""
}

// publish releases an image with what people write about one.
func publish(t *testing.T, n *testnet.Node, req api.PublishRequest, img testnet.Image) api.Published {
	t.Helper()
	req.Source = "oci:" + img.Lay(t).Dir
	p, err := n.Primary().Actions.Images.Publish(t.Context(), req, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// A fetch started from a search result completes after its tab is closed.
func TestFetch(t *testing.T) {
	alice, reader := pair(t)
	for i, s := range []size{phone, desk} {
		name := "app" + fmt.Sprint(i)
		p := publish(t, alice, api.PublishRequest{As: "me/" + name + ":1.0", Description: "Tells the time"},
			testnet.Image{Seed: uint64(i), Layers: []int64{24 << 20, 100}, Run: ocispec.ImageConfig{User: "nobody", Cmd: []string{"date"}}, Steps: []string{"ADD base", "/bin/sh -c apt-get update"}})
		reader.AwaitSearch(name, p.Digest)
		chromium := browser(t, s)
		at := link(t, reader)
		b := openImages(t, chromium, s, at)
		b.says("saved today")
		b.do("typing", chromedp.SendKeys(chromedp.CSS("#words"), name))
		b.holds("the image before all others", `document.querySelector(".rows .open")?.textContent === "alice/`+name+`:1.0"`)
		b.do("going to the first", chromedp.SendKeys(chromedp.CSS("#words"), kb.Enter))
		b.holds("the focus on it", `document.activeElement.matches(".rows .open")`)
		b.do("opening it", chromedp.KeyEvent(kb.Enter))
		b.says("RUN apt-get update")
		b.says("Signed by alice, whom you do not trust yet.")
		b.press("All checks")
		b.holds("seven checks that passed", `document.querySelectorAll(".reasons li:not(.no)").length === 7`)
		b.says("nobody")
		b.fits("an image")
		b.press("Fetch to this node")
		b.holds("it to be on its way", `/Fetching/.test(document.querySelector("#tray").textContent) || [...document.querySelectorAll("main button")].some(e => e.textContent === "Pin")`)
		b.fits("an image on its way")
		b.onlyHere(reader)
		b.cancel()

		used := open(t, chromium, s, at)
		used.says("opened before")
		used.says("dockchain web")
		testnet.Await(t, "the image to arrive", func() bool {
			return slices.ContainsFunc(reader.Search(name), func(f api.Found) bool { return f.Digest == p.Digest && f.Local })
		})
		b = openImages(t, chromium, s, link(t, reader)+"")
		b.says("alice/" + name)
		b.press("Storage")
		b.press("alice/" + name + ":1.0")
		b.press("Pin")
		b.says("Unpin")
		b.onlyHere(reader)
	}
}

// The first view counts images that arrive while the tab is open.
func TestCounts(t *testing.T) {
	alice, reader := pair(t)
	p := publish(t, alice, api.PublishRequest{As: "me/app:1"}, testnet.Image{Seed: 9, Layers: []int64{100}})
	reader.AwaitSearch("app", p.Digest)
	b := openImages(t, browser(t, phone), phone, link(t, reader))
	b.says("0 images stored")
	b.press("alice/app:1")
	b.press("Fetch to this node")
	b.press("Remove alice/app:1") // it is here
	b.press("Keep it")
	b.press("Images")
	b.says("1 image stored")

	// Another program fetches one, which is over before the page looks again.
	p = publish(t, alice, api.PublishRequest{As: "me/small:1"}, testnet.Image{Seed: 10, Layers: []int64{100}})
	reader.AwaitSearch("small", p.Digest)
	if _, err := reader.Primary().Fetches.AskFetch(t.Context(), api.FetchAsked{Target: "alice/small:1"}); err != nil {
		t.Fatal(err)
	}
	b.says("2 images stored")
}

// Untrusted strings are always rendered as text, never as markup.
func TestThreatStrangersWriteMarkup(t *testing.T) {
	alice, reader := pair(t)
	const evil = `<img src=x onerror="window.pwned=1"><script>window.pwned=1</script>`
	p := publish(t, alice, api.PublishRequest{
		As: "me/evil:1", Title: "title " + evil, Description: "about " + evil, Labels: map[string]string{"org.opencontainers.image.licenses": "licence " + evil, "org.opencontainers.image.source": `javascript:window.pwned=1`},
		Readme: "# head " + evil + "\n\nread " + evil + "\n\n<div onclick=x>raw</div>\n\n[go](javascript:window.pwned=1) [out](https://example.org/)\n\n```\ncode " + evil + "\n```\n",
	}, testnet.Image{Seed: 7, Layers: []int64{10, 20}, Run: ocispec.ImageConfig{User: evil, Cmd: []string{evil}}, Steps: []string{"RUN " + evil, ""}})
	reader.AwaitSearch("evil", p.Digest)
	chromium := browser(t, desk)
	b := openImages(t, chromium, desk, link(t, reader))
	b.says("about " + evil)
	b.press("alice/evil")
	for _, text := range []string{"about " + evil, "RUN " + evil, "licence " + evil, "code " + evil} {
		b.says(text)
	}
	if has[bool](b, `"pwned" in window || document.querySelectorAll("main img, main script, main [onerror], a[href^=javascript]").length > 0`) {
		t.Error("what a stranger wrote is markup")
	}
	if !has[bool](b, `(() => { try { document.body.innerHTML = "<b>x</b>"; return false } catch (e) { return e instanceof TypeError } })()`) {
		t.Error("a string became markup")
	}
}

// Long names and large images never make the page wider than the window.
func TestLongAndMany(t *testing.T) {
	alice, reader := pair(t)
	long := strings.Repeat("abcdefghij", 17)
	var layers []testnet.Blob
	var steps []string
	for i := range image.MaxLayers {
		layers = append(layers, testnet.Blob{MediaType: ocispec.MediaTypeImageLayer, Data: []byte("the same")})
		steps = append(steps, fmt.Sprint("RUN step-", i))
	}
	publish(t, alice, api.PublishRequest{As: "me/" + long + ":" + strings.Repeat("t", 120), Description: strings.Repeat("wordwithoutspace", 60)}, testnet.Image{Seed: 1, Layers: []int64{1}, Steps: []string{strings.Repeat("x", 3000)}})
	publish(t, alice, api.PublishRequest{As: "me/none:1"}, testnet.Image{Seed: 2})
	publish(t, alice, api.PublishRequest{As: "me/several:1"}, testnet.Image{Seed: 3, Layers: []int64{1}, Platforms: []string{"linux/amd64", "linux/arm64", "linux/riscv64"}})
	last := publish(t, alice, api.PublishRequest{As: "me/many:1"}, testnet.Image{Seed: 4, Blobs: layers, Steps: steps})
	reader.AwaitSearch("many", last.Digest)
	for _, s := range []size{phone, desk} {
		b := openImages(t, browser(t, s), s, link(t, reader))
		b.says(long[:50])
		b.fits("search")
		for _, one := range []struct{ name, says string }{{"alice/" + long[:50], "docker pull"}, {"alice/none", "Layers"}, {"alice/several", "not fetched"}, {"alice/many", "Show more of 20,000 layers"}} {
			b.press("Images")
			b.press(one.name)
			b.says(one.says)
			b.fits(one.name)
		}
		b.press("Show more")
		b.says("step-400")
		b.press("Images")
		b.press("alice/several")
		b.holds("a choice of platforms", `document.querySelectorAll("[aria-label=Platform] option").length === 3`)
		has[bool](b, `(() => { const s = document.querySelector("[aria-label=Platform]"); s.value = "linux/riscv64"; return s.dispatchEvent(new Event("change")) })()`)
		b.holds("the other platform", `document.querySelector("[aria-label=Platform]")?.value === "linux/riscv64"`)
	}
}

// The page reports that its node is down, and resumes the same session when the node returns.
func TestNodeComesBack(t *testing.T) {
	_, reader := pair(t)
	b := openImages(t, browser(t, phone), phone, link(t, reader))
	b.says("saved today")
	reader.Stop()
	b.press("Peers")
	b.says("The node is not responding")
	b.says("dockchain run") // with a button that copies it
	b.holds("what was read to be grey and off", `document.querySelector("main").inert`)
	reader.Start()
	b.says("This node's addresses")
	b.holds("the page to be in use again", `!document.querySelector("main").inert`)
	if strings.Contains(b.text(), "is not responding") {
		t.Error("the page goes on saying that the node is gone")
	}
}

// When a lookup fails, its error replaces the progress message.
func TestUnknownImage(t *testing.T) {
	b := openImages(t, browser(t, desk), desk, link(t, testnet.New(t, 1).Start().Node(0)))
	b.says("saved today")
	has[string](b, `location.hash = "#/image/me%2Fnothing%3A1"`)
	b.holds("an error", `document.querySelector("main .sheet")`)
	if text := b.text(); strings.Contains(text, "Asking peers") {
		t.Errorf("the progress message stays:\n%s", text)
	}
}

// A pasted link opens an image that the node has not heard of.
func TestPastedLink(t *testing.T) {
	alone := testnet.New(t, 1).Start().Node(0)
	other := testnet.New(t, 1).Start().Node(0)
	p := other.Publish("found:1", testnet.Image{Seed: 5, Layers: []int64{5000}})
	b := openImages(t, browser(t, desk), desk, link(t, alone))
	b.says("No images or peers yet")
	has[bool](b, `(() => { const e = document.querySelector("#words"); e.value = " '" + `+quote(p.Magnet)+` + "' "; return e.dispatchEvent(new Event("input")) })()`)
	b.says("found:1")
	b.press("Fetch to this node")
	b.press("Pin")
}

// A web page served from another port cannot read anything from the node.
func TestThreatForeignPage(t *testing.T) {
	_, reader := pair(t)
	api := "http://" + reader.Addresses().API
	attack := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<!doctype html><title>foreign</title><iframe id=f src="%[1]s/"></iframe>
<iframe name=sink></iframe><form id=p method=post target=sink enctype=text/plain action="%[1]s/api/v1/connect"><input name='{"addr":"/ip4/127.0.0.1/tcp/1","x":"' value='"}'></form>
<script>
const got = [], tried = (what, f) => f().then(r => got.push(what + ": " + r), () => got.push(what + ": nothing"));
const read = async (path, how) => { const r = await fetch("%[1]s" + path, how); return r.type === "opaque" ? "nothing" : r.status + await r.text(); };
(async () => {
  await tried("page", () => read("/"));
  await tried("status", () => read("/api/v1/status"));
  await tried("blind", () => read("/api/v1/status", {mode: "no-cors"}));
  await tried("session", () => read("/api/v1/page/session", {method: "POST", body: '{"code":"x"}'}));
  await tried("token", () => read("/api/v1/status", {headers: {Authorization: "Bearer x"}}));
  await tried("alias", () => read("/api/v1/aliases/mallory", {method: "PUT", body: "{}"}));
  await tried("frame", async () => { await new Promise(r => setTimeout(r, 300)); return f.contentDocument?.body?.textContent ?? "nothing"; });
  p.submit();
  document.title = "done";
})();
</script>`, api)
	}))
	t.Cleanup(attack.Close)
	chromium := browser(t, desk)
	b := openImages(t, chromium, desk, link(t, reader))
	b.says("saved today")
	f := open(t, chromium, desk, attack.URL)
	f.holds("the attempts to end", `document.title === "done"`)
	for _, got := range has[[]string](f, "got") {
		if !strings.HasSuffix(got, ": nothing") {
			t.Errorf("a foreign page got %s", got)
		}
	}
	has[bool](f, `(() => { window.w = open(`+quote(api+"/#/mine")+`); return true })()`)
	f.holds("the opened page to be out of reach", `w.closed || (() => { try { return !w.document } catch { return true } })()`)
	if aliases, err := reader.Primary().Catalog.Aliases(t.Context()); err != nil || len(aliases) != 1 {
		t.Errorf("a foreign page changed something: %v, %v", aliases, err)
	}
}

// The Remove button asks for confirmation, and explains the effect on others if the image is published or shared.
func TestRemove(t *testing.T) {
	alice, reader := pair(t)
	fetched := publish(t, alice, api.PublishRequest{As: "me/fetched:1"}, testnet.Image{Seed: 81, Layers: []int64{100}})
	reader.Fetch(fetched.Magnet)
	own := publish(t, reader, api.PublishRequest{As: "me/own:1"}, testnet.Image{Seed: 82, Layers: []int64{100}})
	for _, s := range []size{phone, desk} {
		b := open(t, browser(t, s), s, link(t, reader)+"")
		b.press("Storage")
		b.says("alice/fetched:1")
		b.press("Remove me/own:1")
		b.says("Remove me/own:1?")
		b.says("Others will no longer get it")
		b.fits("a question")
		b.press("Keep it")
		b.holds("the question to go", `!document.querySelector("dialog")`)
		b.says("me/own:1")
		b.cancel()
	}
	b := open(t, browser(t, desk), desk, link(t, reader))
	b.press("Storage")
	b.press("alice/fetched:1")
	b.says("by digest") // the list has gone
	b.press("Remove")
	b.says("You can fetch it again")
	b.press("Remove it")
	b.says("Fetch to this node")
	b.press("Storage")
	b.press("Remove me/own:1")
	b.press("Remove it")
	b.says("No images.")
	b.press("Free up space") // which first says what would go
	b.holds("an answer", `/^(Nothing to remove|Remove .*\?)$/.test(document.querySelector("dialog h2")?.textContent)`)
	has[bool](b, `[...document.querySelectorAll("dialog button")].at(-1).click() ?? true`)
	b.holds("the question to go", `!document.querySelector("dialog")`)
	b.onlyHere(reader)
	for _, p := range []api.Published{fetched, own} {
		if s, err := reader.Primary().Actions.Images.Show(t.Context(), p.Magnet); err != nil || s.Local {
			t.Errorf("%s is still here: %t (%v)", p.Ref, s.Local, err)
		}
	}
}

// The short id shown for an unknown author can be typed in, and resolves to the full name.
func TestShortID(t *testing.T) {
	alice := testnet.New(t, 1).Start().Node(0)
	p := alice.Publish("hello:1", testnet.Image{Seed: 6, Layers: []int64{500}})
	b := openImages(t, browser(t, desk), desk, link(t, alice))
	b.says("hello:1")
	b.do("typing", chromedp.SendKeys(chromedp.CSS("#words"), p.Author[:8]+"…"+p.Author[55:]+"/hello:1"))
	b.says("Matches for “" + p.Author[:8] + "…")
	b.holds("a known author", `document.querySelector(".meta span")?.textContent === "known author"`)
	b.do("going to the first", chromedp.KeyEvent(kb.Enter))
	b.holds("the focus on it", `document.activeElement.matches(".rows .open")`)
	b.do("opening it", chromedp.KeyEvent(kb.Enter))
	b.says("Signed by you.")
}
