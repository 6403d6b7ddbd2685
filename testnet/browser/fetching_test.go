//go:build e2e

package browser_test

import (
	"slices"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// Buttons stay in place during a fetch: Stop keeps the focus, and slow clicks register.
func TestWhileFetching(t *testing.T) {
	s := newScene(t)
	p := s.stranger.Publish("slow:1", testnet.Image{Seed: 77, Layers: []int64{60 << 20}})
	s.reader.AwaitSearch("slow", p.Digest)
	if _, err := s.reader.Primary().Fetches.AskFetch(t.Context(), api.FetchAsked{Target: p.Magnet}); err != nil {
		t.Fatal(err)
	}
	b := open(t, browser(t, desk), desk, link(t, s.reader))
	b.press("Fetching")
	b.holds("a fetch that moves", `/ of 62.9 MB/.test(document.querySelector("#tray li")?.textContent)`)
	if !has[bool](b, `(() => { const stop = [...document.querySelectorAll("#tray li button")][0]; window.stop_ = stop; stop.focus(); window.lost = 0; stop.addEventListener("blur", () => window.lost++); window.text = document.querySelector("#tray li").textContent; window.since = Date.now(); return document.activeElement === stop })()`) {
		t.Fatal("Stop does not take the focus")
	}
	b.holds("three seconds of progress", `Date.now() - since > 3000 && document.querySelector("#tray li").textContent !== text`)
	if !has[bool](b, `document.activeElement === stop_ && lost === 0 && stop_.isConnected`) {
		t.Error("Stop lost the focus")
	}

	at := has[struct{ X, Y float64 }](b, `(() => { const e = document.querySelector("#tray > button"), r = e.getBoundingClientRect(); window.clicks = 0; e.addEventListener("click", () => clicks++); return {X: r.x + 40, Y: r.y + 20} })()`)
	for range 20 {
		b.do("a slow click", chromedp.MouseEvent(input.DispatchMouseEventTypeMousePressed, at.X, at.Y, chromedp.ButtonLeft, chromedp.ClickCount(1)),
			chromedp.Sleep(150*time.Millisecond), // so long people hold a button
			chromedp.MouseEvent(input.DispatchMouseEventTypeMouseReleased, at.X, at.Y, chromedp.ButtonLeft, chromedp.ClickCount(1)))
	}
	b.holds("20 clicks", `clicks === 20`)

	b.press("Stop")
	b.holds("nothing to be on its way", `document.querySelector("#tray").hidden`)
	if status, err := s.reader.Primary().Status(t.Context()); err != nil || len(status.Transfers) > 0 {
		t.Errorf("it goes on: %+v, %v", status.Transfers, err)
	}
}

// A fetch that completes marks the image as local without disturbing what the user is reading.
func TestReadingUndisturbed(t *testing.T) {
	s := newScene(t)
	b := openImages(t, browser(t, phone), phone, link(t, s.reader))
	b.press("dalia/kit-arabic")
	b.press("All checks")
	b.holds("a choice of platforms", `document.querySelector("[aria-label=Platform]")`)
	has[bool](b, `(() => { const s = document.querySelector("[aria-label=Platform]"); s.value = "linux/arm64"; return s.dispatchEvent(new Event("change")) })()`)
	b.holds("the other platform", `document.activeElement.value === "linux/arm64" && document.querySelector("[data-layer]")`)
	b.says("README, signed by its author")
	b.says("--quietly and well")
	state := `JSON.stringify([Math.round(document.querySelector("[aria-label=Platform]").getBoundingClientRect().top / 4), document.querySelector("[aria-expanded=true]")?.textContent, document.querySelector("[aria-label=Platform]").value, document.querySelectorAll(".reasons li").length])`
	before := has[string](b, `(scrollTo(0, 300), `+state+`)`)
	fetch := func(name string) {
		if _, err := s.reader.Primary().Fetches.AskFetch(t.Context(), api.FetchAsked{Target: name}); err != nil {
			t.Fatal(err)
		}
		testnet.Await(t, name+" to arrive", func() bool {
			list, err := s.reader.Primary().Fetches.Fetches(t.Context())
			return err == nil && slices.ContainsFunc(list, func(f api.FetchRecord) bool { return f.Target == name && f.State == "done" })
		})
	}
	fetch("bob/kit-web:1.5")
	b.holds("a screen reader to hear of it", `document.querySelector("#news").textContent.includes("Fetched bob/kit-web:1.5")`)
	if now := has[string](b, state); now != before {
		t.Errorf("another image arrived, and the page went from %s to %s", before, now)
	}
	fetch("dalia/kit-arabic:latest")
	b.holds("the image to be here", `document.querySelector("[data-layer]").textContent === "stored" && [...document.querySelectorAll("button")].some(e => e.ariaLabel === "Pin dalia/kit-arabic:latest")`)
	if now := has[string](b, state); now != before {
		t.Errorf("the image arrived, and its page went from %s to %s", before, now)
	}
	b.press("Pin")
	b.holds("the focus to stay where it was pressed", `[...document.querySelectorAll("button")].some(e => e.ariaLabel === "Unpin dalia/kit-arabic:latest")`)
}
