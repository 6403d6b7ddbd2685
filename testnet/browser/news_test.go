//go:build e2e

package browser_test

import "testing"

// The page opens with news about local images, and an image's page names the older version.
func TestNews(t *testing.T) {
	s := newScene(t)
	s.reader.Fetch("bob/kit-web:1.4")
	s.reader.Fetch("dalia/kit-bad:1")
	s.revoke(t, "it leaks keys")
	for _, sz := range []size{desk, phone} {
		b := open(t, browser(t, sz), sz, link(t, s.reader))
		b.holds("the revoked image first", `/^dalia\/kit-bad:1/.test(document.querySelector(".news .name")?.textContent)`)
		b.says("it leaks keys")
		b.holds("the newer one", `[...document.querySelectorAll(".news li")].some(e => e.textContent.includes("kit-web"))`)
		b.fits("news")
		if found := has[[]string](b, faults); len(found) > 0 {
			t.Errorf("news on a %s: %q", sz.name, found)
		}
		has[bool](b, `(location.hash = "#/image/bob%2Fkit-web%3A1.5", true)`)
		b.says("you have 1.4")
		b.cancel()
	}
	b := open(t, browser(t, desk), desk, link(t, s.reader))
	b.press("Dismiss the notice about dalia/kit-bad:1")
	b.holds("one left", `document.querySelectorAll(".news li").length === 1`)
}
