//go:build e2e

package browser_test

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// Each view that names a cached image leads to the image's own view.
func TestCachedImages(t *testing.T) {
	s := newOffice(t, "ci-1", "buildserver.frankfurt.internal.example")
	s.push(ledgerImage, 2_000_000)
	s.pull(ledgerImage, 1, 0)
	s.push(apiImage, 1000)
	s.pull(apiImage, 1)
	b := open(t, browser(t, desk), desk, link(t, s.Node(0)))
	for _, view := range []string{"Overview", "Images", "Activity", "Storage"} {
		b.press(view)
		b.holds("a link in "+view, `document.title.startsWith("`+view+`") &&
			document.querySelector("main a[href*=reconciliation]")`)
		if view == "Images" || view == "Storage" {
			b.says("held by ci-1, buildserver")
		}
		b.checkBothSizes("cached in " + view)
		b.press(ledgerImage)
		b.cardSays("In the cache", "2026.12.1", "amd64", "2 MB", "intranet", "Last pull", "none stored")
		b.cardSays("Members that have it", "ci-1 (this node)", "buildserver")
		b.says("RUN make install")
	}
	b.checkBothSizes("cached image")

	b.press("Peers")
	b.says("buildserver.frankfurt.internal.example 127.0.0.1:")
	b.holds("the bytes of cached layers", `document.querySelector("tbody").textContent.includes("2 MB")`)
	b.checkBothSizes("cached in Peers")

	b.resize(phone)
	b.press("Activity")
	b.holds("pull sources on a phone", `document.querySelector("svg.source rect.near")?.checkVisibility()`)
	b.press("All of office")
	b.press(apiImage) // only the other member has it
	b.says("This image is not cached on this node.")
	b.says("Members that have it")
	b.checkBothSizes("uncached image")
	has[bool](b, `(location.hash = "#/search/" + encodeURIComponent("`+apiImage+`"), true)`)
	b.says("1 result")
	b.says("on other members")
}

// A user finds a cached image with two platforms by keyboard, then pins, unpins and removes it.
func TestCachedImageActions(t *testing.T) {
	const repository = "registry.example/org/app"
	const name = repository + ":2"
	s := newOffice(t, "laptop")
	s.push(repository+":1", 1000)
	layout := fixture.MultiPlatformImage(1).Lay(t)
	s.origin.PushAll(layout, "2")
	s.pull(repository+":1", 0)
	pulled(t, s.Node(0), repository, "2")

	b := open(t, browser(t, desk), desk, link(t, s.Node(0)))
	b.says(works)
	b.do("searching", chromedp.KeyEvent(kb.Escape), insertText("app"))
	b.lists("app:2 and 1 more tag")
	b.do("copying", chromedp.KeyEvent(kb.ArrowDown), chromedp.KeyEvent("c"))
	b.says("Copied")
	want := "docker pull " + fixture.Localhost(t, s.Node(0).Addresses().Registry) + "/" + name
	if got := b.clipboard(); got != want {
		t.Errorf("copied %q, want %q", got, want)
	}
	b.do("opening", chromedp.KeyEvent(kb.Enter))
	b.cardSays("In the cache", "amd64, arm64")

	b.tabTo("Pin " + name)
	for _, next := range []string{"Unpin", "Pin"} {
		b.do("pressing", chromedp.KeyEvent(kb.Enter))
		b.holds(next+" with the focus", `document.activeElement.textContent === "`+next+`"`)
		if pinned := fixture.ImageOn(t, s.Node(0), layout.Root.Digest.String()).Pinned; pinned != (next == "Unpin") {
			t.Errorf("the button says %s, and pinned is %t", next, pinned)
		}
	}
	b.cardSays("In the cache", "amd64 on this node")
	b.press("All tags")
	b.lists(`app:\d,app:\d`)
	b.press(name)
	b.holds("a choice of platforms", `document.querySelector(".sheet [aria-label=Platform]")`)
	b.do("choosing arm64", chromedp.Focus(chromedp.CSS("[aria-label=Platform]")), chromedp.KeyEvent(kb.ArrowDown))
	b.says("not fetched") // the pin has stored this platform's manifest, but not its layers
	b.press("Remove " + name)
	b.press("Remove it")
	b.lists("app:1")

	block := api.BlockRequest{Target: repository + ":1", Reason: "it leaks keys"}
	if _, err := fixture.APIOf(s.Node(0)).Block(t.Context(), block); err != nil {
		t.Fatal(err)
	}
	b.press(block.Target)
	b.says("because it is blocked")
}

// The list and the image's own view name a trusted signer. The view warns if the rules need more.
func TestCachedImageSignature(t *testing.T) {
	s := newOffice(t, "laptop")
	name := s.origin.Host + "/org/app:1"
	c, key := fixture.APIOf(s.Node(0)), s.origin.Sign(s.push(name, 1000))
	if _, err := c.Trust(t.Context(), api.TrustRequest{Name: "carol", Keys: []string{key}}); err != nil {
		t.Fatal(err)
	}
	fixture.Trust(t, s.Node(0), nil).Require(1, s.origin.Host+"/*")
	s.pull(name, 0)

	b := open(t, browser(t, desk), desk, link(t, s.Node(0)))
	b.press("Images")
	b.says("signed by carol")
	b.press(name)
	b.cardSays("In the cache", "signed by carol")
	b.holds("no warning", `!document.querySelector(".verdict")`)

	other := api.TrustRequest{Name: "dave", Keys: []string{s.origin.Sign(s.push(name+"0", 2000))}}
	if _, err := c.Trust(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	fixture.Trust(t, s.Node(0), nil).Require(2, s.origin.Host+"/*")
	b.press("Images")
	b.press(name)
	b.says("Signed by carol, but the rule requires 2 signatures: this node has no signature by dave.")
	b.checkBothSizes("cached image under a rule")
}
