//go:build e2e

package browser_test

import (
	"net"
	"testing"

	"github.com/chromedp/chromedp"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/guests"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// A guest can find an image on a phone without JavaScript, and its README is shown as plain text.
func TestPageOfGuests(t *testing.T) {
	alice := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Guests = guests.Config{Name: "localhost:8080", Listen: "127.0.0.1:0"}
	}).Start().Node(0)
	const evil = `<img src=x onerror="window.pwned=1"><script>window.pwned=1</script>`
	publish(t, alice, api.PublishRequest{
		As: "me/evil:1", Description: "about " + evil,
		Readme: "# head\n\nread `" + evil + "`\n\n" + evil + "\n\n[go](javascript:window.pwned=1) [out](https://example.org/)\n\n|a|b|\n|-|-|\n|1|2|\n\n```\ncode " + evil + "\n```\n",
	}, testnet.Image{Seed: 8, Platforms: []string{"linux/amd64", "linux/arm64"}, Run: ocispec.ImageConfig{Cmd: []string{"run", evil}}})
	publish(t, alice, api.PublishRequest{As: "me/other:1"}, testnet.Image{Seed: 9, Layers: []int64{10}})
	s, err := api.NewLocalClient(alice.Handler()).Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(s.Guests.Listen)
	chromium := browser(t, phone, chromedp.Flag("blink-settings", "scriptEnabled=false"))
	b := open(t, chromium, phone, "http://localhost:"+port+"/?q=ABOUT")
	b.says("about " + evil)
	if has[bool](b, `document.body.innerText.includes("other")`) {
		t.Error("the search finds another image")
	}
	b = open(t, chromium, phone, has[string](b, `document.querySelector(".rows a").href`))
	for _, text := range []string{"docker pull localhost:8080/evil:1", "dockchain fetch 'magnet:", "linux/amd64, linux/arm64", "run " + evil, "read " + evil, "code " + evil} {
		b.says(text)
	}
	if has[bool](b, `document.querySelectorAll("img, script, [onerror], a[href^=javascript]").length > 0`) {
		t.Error("what an author wrote is markup")
	}
	if !has[bool](b, `document.documentElement.scrollWidth <= innerWidth && getComputedStyle(document.querySelector("dl")).display == "grid"`) {
		t.Error("the page has no style, or does not fit a phone")
	}
}

// Guests' pages have the colours, fonts and components of the node's own page.
func TestGuestsShareTheme(t *testing.T) {
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Guests = guests.Config{Name: "localhost:8080", Listen: "127.0.0.1:0"}
	}).Start().Node(0)
	publishSamples(t, n)
	status, err := api.NewLocalClient(n.Handler()).Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(status.Guests.Listen)
	guests := "http://localhost:" + port

	const styles = `["body", "header a", "input", ".rows", ".rows a"].map(selector => {
		const {font, color, backgroundColor, border} = getComputedStyle(document.querySelector(selector));
		return [selector, font, color, backgroundColor, border].join(" ");
	}).join("\n").toLowerCase()`
	b := openImages(t, browser(t, desk), desk, link(t, n))
	b.says("me/api")
	want := has[string](b, styles)
	b.do("opening the guests' page", chromedp.Navigate(guests))
	if got := has[string](b, styles); got != want {
		t.Errorf("guests' styles:\n%s\nwant:\n%s", got, want)
	}
	for name, path := range map[string]string{"list": "/", "image": "/api", "error": "/missing"} {
		b.do("opening "+path, chromedp.Navigate(guests+path))
		for _, s := range []size{desk, phone} {
			b.resize(s)
			b.checkAppearance("guests " + name)
		}
	}
}
