//go:build e2e

package browser_test

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

const (
	apiImage    = "registry.example/shop/api:2.4"
	ledgerImage = "hub.example/infrastructure/accounting/reconciliation:2026.12.1"
	atRisk      = "At risk in an outage"
)

// tabTo presses Tab until the control with a label has the focus.
func (b *tab) tabTo(label string) {
	b.t.Helper()
	for range 60 {
		if has[string](b, `document.activeElement.ariaLabel ?? document.activeElement.textContent`) == label {
			return
		}
		b.do("pressing Tab", chromedp.KeyEvent(kb.Tab))
	}
	b.t.Fatalf("Tab does not reach %q in:\n%s", label, b.text())
}

// An empty node shows the next step, and its first pulls appear without a reload.
func TestOverviewOfOneNode(t *testing.T) {
	s := newOffice(t, "laptop")
	b := open(t, browser(t, desk), desk, link(t, s.Node(0)))
	b.cardSays("Next step: pull an image", "docker pull localhost:")
	b.answers(happens, "Idle")
	b.checkBothSizes("overview empty")

	s.push(apiImage, 2_000_000)
	s.pull(apiImage, 0, 0)
	b.answers(saves, "2 MB")
	b.answers(survives, "Yes")
	b.cardSays("Registries", "registry.example", "answering")
	b.cardSays("Most pulled", apiImage)
	b.tabTo("30 days")
	b.do("choosing the month", chromedp.KeyEvent(kb.Enter))
	b.says("of 4 MB in 30 days")
	b.holds("bars", `document.querySelector("rect.disk") && document.querySelector("rect.registry")`)

	has[bool](b, `location.hash = "#/image/" + encodeURIComponent("`+apiImage+`"), true`)
	b.press("Remove " + apiImage)
	b.press("Remove it")
	b.says("0 results")
	b.press("Overview")
	b.answers(survives, "No data")
	s.pull(apiImage, 0)

	b.do("searching", chromedp.KeyEvent(kb.Escape), insertText("api"))
	b.lists("api:2.4")
	has[bool](b, `history.back() ?? true`)
	b.says(saves)
}

// The site's overview shows other members' pulls. Its buttons work by keyboard, and updates leave the focus alone.
func TestOverviewOfSite(t *testing.T) {
	s := newOffice(t, "ci-1", "ci-2", "buildserver.frankfurt.internal.example")
	s.push(apiImage, 2_000_000)
	s.pull(apiImage, 0, 1, 2, 0)
	layout := s.push(ledgerImage, 1_000_000)
	s.pull(ledgerImage, 1)
	b := open(t, browser(t, desk), desk, link(t, s.Node(0)))
	b.answers(survives, "Yes")
	b.tabTo("All of office")
	b.do("choosing the site", chromedp.KeyEvent(kb.Enter))
	b.answers(survives, "1 at risk")
	b.cardSays(atRisk, ledgerImage, "only on ci-2")
	b.cardSays("Where pulls came from", "disk 2 MB", "members and peers 4 MB", "registries 3 MB")
	b.cardSays("Members", "ci-1", "ci-2", "buildserver", "version", "used", "just now")

	b.press("Show as a table")
	b.tabTo("Preheat " + ledgerImage)
	has[bool](b, `!!(window.pressed = document.activeElement)`)
	b.do("preheating", chromedp.KeyEvent(kb.Enter))
	b.cardSays(atRisk, "Preheated on 3 of 3 members.", "no longer at risk")
	b.answers(survives, "Yes")
	for _, n := range s.Nodes() {
		if !fixture.NewPuller(t, n).HasAll(layout) {
			t.Errorf("%s lacks the preheated image", n)
		}
	}
	s.startSlowPull("registry.example/shop/worker:0.7", 1)
	b.cardSays("Running pulls", "worker:0.7 on ci-2", "of 33.6 MB", "B/s", "registries")
	b.holds("the focus and the table to stay",
		`document.activeElement === pressed && document.querySelector("details[open] table")`)
	b.checkBothSizes("overview site")

	b.press("Pin " + ledgerImage)
	b.cardSays(atRisk, "Pinned on this node.")
	if !fixture.ImageOn(t, s.Node(0), layout.Root.Digest.String()).Pinned {
		t.Error("the image is not pinned")
	}
	b.do("reloading", chromedp.Reload())
	b.cardSays("Members", "ci-2")
	b.onlyHere(s.Node(0))
}

// When the registry and an image's only holder are gone, the overview names both, and the buttons report failure.
func TestOverviewInOutage(t *testing.T) {
	s := newOffice(t, "ci-1", "ci-2", "ci-3")
	s.push(ledgerImage, 1_000_000)
	s.pull(ledgerImage, 2)
	b := open(t, browser(t, desk), desk, link(t, s.Node(0)))
	b.press("All of office")
	b.cardSays(atRisk, "only on ci-3")

	s.Node(2).Stop()
	s.origin.GoOffline()
	b.press("Pin " + ledgerImage)
	b.cardSays(atRisk, "Cannot pin: ")
	b.answers(survives, "1 at risk")
	b.cardSays(atRisk, "no complete copy")
	if strings.Contains(b.text(), "no longer at risk") {
		t.Error("an image counts as safe because its only holder is gone")
	}
	b.press("Preheat " + ledgerImage)
	b.cardSays(atRisk, "Preheated on 0 of", "Failed on ci-1")
	b.cardSays("Members", "ci-3", "missing")
	b.cardSays("Registries", "failing")
	b.cardSays("Problems", "hub.example", "Fix: ")
	b.checkBothSizes("overview outage")
}

// The overview sends no request while its tab is hidden, or after the user has left it.
func TestOverviewStopsPolling(t *testing.T) {
	b := open(t, browser(t, desk), desk, link(t, newOffice(t, "laptop").Node(0)))
	b.answers(happens, "Idle")
	has[bool](b, `(() => {
		const {fetch, setTimeout} = window;
		window.polls = 0;
		window.fetch = (url, options) => (polls += /overview|running/.test(url), fetch(url, options));
		window.setTimeout = (f, delay) => setTimeout(f, delay / 100);
		return true;
	})()`)
	for when, stop := range map[string]func(){
		"in a hidden tab": func() { b.setHidden(true) },
		"in another view": func() { b.press("Peers"); b.says("This node's addresses") },
	} {
		b.setHidden(false)
		b.press("Overview")
		b.holds("updates", "polls > 5")
		stop()
		has[int](b, `polls = 0, window.waited = false, setTimeout(() => waited = true, 60000)`)
		b.holds("a minute on the page's clock", "waited")
		if polls := has[int](b, "polls"); polls != 0 {
			t.Errorf("%d requests %s", polls, when)
		}
	}
}

// Each text from a member stays text, also in a site of 200. The test fakes the API responses.
func TestThreatStrangersWriteMarkupInOverview(t *testing.T) {
	const evil = `<img src=x onerror="window.pwned=1">`
	b := open(t, browser(t, desk), desk, link(t, newOffice(t, "ci-1", "ci-2").Node(0)))
	b.answers(happens, "Idle")
	has[bool](b, `(() => {
		const {fetch} = window, name = `+quote(evil)+`, now = new Date().toISOString();
		const members = Array.from({length: 200}, (_, i) => ({
			peer: "p" + i, name: i ? name + i : "x".repeat(200), version: name,
			silent: i > 197, state: i > 197 ? "failed" : "done", why: name,
		}));
		const sources = i => ({bytes_from_disk: 1e9 * i, bytes_from_peers: 2e9 * (i % 7), bytes_from_upstream: 1e9});
		const series = (length, step) =>
			Array.from({length}, (_, i) => ({start: new Date(i * step).toISOString(), ...sources(i)}));
		window.fakes = {
			overview: {
				site: name, members, missed: 2, hours: series(24, 36e5), days: series(30, 864e5),
				problems: [{state: "fail", text: name, cause: name, fix: name, members: members.map(m => m.name)}],
				registries: [{host: name, state: "limited", members: [name], rate_limit: {limit: 100, remaining: 3}}],
				most_pulled: [{name, pulls: 1234}], at_risk_total: 70, recent_images: 200, more_images: true,
				at_risk: [{name, platform: name, last_used: now, holders: [name], fails: true, reason: name, fix: name}],
			},
			pulls: {pulls: [{id: 1, name, member: name, seconds: 1, ...sources(1)}]},
			preheat: {members},
		};
		window.fetch = async (url, options) => {
			const fake = fakes[url.split(/[/?]/)[3]];
			return fake ? Response.json(fake) : fetch(url, options);
		};
		return true;
	})()`)
	b.press("All of office")
	for _, title := range []string{"Problems", "Registries", "Members", "Most pulled", "Running pulls", atRisk} {
		b.cardSays(title, evil)
	}
	b.answers(works, "1 problem")
	b.says("lacks the data of 2 members. No answer from " + evil + "198")
	b.press("Preheat")
	b.cardSays(atRisk, "Preheated on 198 of 200 members.", "Failed on "+evil+"198", "69 more images")
	if has[bool](b, `"pwned" in window || !!document.querySelector("main img")`) {
		t.Error("a member's text became markup")
	}
	b.checkBothSizes("overview hostile")

	has[bool](b, `!!(fakes.overview = {error: {message: "the database is closed"}})`)
	b.setHidden(false)
	b.says("Cannot update the overview: the database is closed")
}
