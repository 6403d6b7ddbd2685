//go:build e2e

package browser_test

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// The overview leads to news about local images, and an image's page names the older version.
func TestNews(t *testing.T) {
	s := newScene(t)
	s.reader.Fetch("bob/kit-web:1.4")
	s.reader.Fetch("dalia/kit-bad:1")
	start := runs.Event{
		At: time.Now(), Kind: runs.Container, Action: runs.Start,
		ID: "c1", Name: "shop-1", Image: "kit-bad:1", Digest: s.images["kit-bad:1"].Digest,
	}
	if err := s.reader.Primary().Journal.Append(t.Context(), []runs.Event{start}); err != nil {
		t.Fatal(err)
	}
	s.revoke(t, "it leaks keys")
	testnet.Await(t, "news of both images and the container", func() bool {
		news := fixture.NewsOf(t, s.reader).News
		return len(news) == 2 && len(news[0].RunsAs) > 0
	})
	for _, sz := range []size{desk, phone} {
		b := open(t, browser(t, sz), sz, link(t, s.reader))
		b.cardSays("Problems", "dalia/kit-bad:1 was revoked", "shop-1")
		b.press("2 notices about your images, 1 revoked")
		b.holds("the revoked image first", `/^dalia\/kit-bad:1 is revoked$/.test(document.querySelector(".news .name")?.textContent)`)
		b.saysOnce("it leaks keys")
		b.saysOnce("shop-1")
		b.says("bob/kit-web:1.5 is available")
		const maxHeight = 6 * 24 // five lines and the padding
		if height := has[int](b, `document.querySelector(".news li").offsetHeight`); height > maxHeight {
			t.Errorf("%s: the notice is %d pixels high, want at most %d", sz.name, height, maxHeight)
		}
		b.checkAppearance("news")
		has[bool](b, `(location.hash = "#/image/bob%2Fkit-web%3A1.5", true)`)
		b.says("you have 1.4")
		b.cancel()
	}
	b := openImages(t, browser(t, desk), desk, link(t, s.reader))
	b.press("Dismiss the notice about dalia/kit-bad:1")
	b.holds("one left", `document.querySelectorAll(".news li").length === 1`)
}
