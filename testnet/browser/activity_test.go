//go:build e2e

package browser_test

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// barsOf sums up the heights of a plot's bars, by colour.
const barsOf = `(() => { const sum = {days: document.querySelectorAll("svg title").length}; for (const e of document.querySelectorAll("main section:first-of-type svg rect")) sum[e.className.baseVal] = (sum[e.className.baseVal] ?? 0) + +e.getAttribute("height") + 1; return sum })()`

// The Activity view matches the node's statistics, both empty and with one day of data. Bytes from peers are the sum
// over all pulls.
func TestActivity(t *testing.T) {
	s := newScene(t)
	b := open(t, browser(t, desk), desk, link(t, s.reader))
	b.press("Activity")
	b.says("0 B saved")
	if bars := has[map[string]float64](b, barsOf); bars["near"]+bars["registry"] != 0 {
		t.Errorf("bars of no day: %v", bars)
	}
	pulled(t, s.reader, "bob/kit-web", "1.5")
	pulled(t, s.reader, "dalia/kit-arabic", "latest")
	pulled(t, s.reader, "dalia/kit-arabic", "latest")
	var peers int64
	testnet.Await(t, "the day's figures to be those of its pulls", func() bool {
		days, err := s.reader.Primary().Transfers.Savings.Savings(t.Context(), api.FiguresRequest{})
		if err != nil {
			t.Fatal(err)
		}
		pulls, err := s.reader.Primary().Transfers.Pulls(t.Context(), api.PullsRequest{})
		if err != nil {
			t.Fatal(err)
		}
		var sum int64
		peers = 0
		for _, d := range days {
			sum += d.FromPeers
		}
		for _, p := range pulls {
			peers += p.FromPeers
		}
		return len(pulls) >= 2 && sum == peers && peers > 800_000 // both images came from peers, once
	})
	testnet.Await(t, "the page to show what was saved", func() bool { // the last layer may be counted after the client has it
		b.do("reloading", chromedp.Reload())
		b.says("B saved")
		days, err := s.reader.Primary().Transfers.Savings.Savings(t.Context(), api.FiguresRequest{})
		var saved int64
		for _, d := range days {
			saved += d.Saved
		}
		return err == nil && saved > peers && strings.Contains(b.text(), bytesOf(saved)+" saved")
	})
	b.says(bytesOf(peers) + " from peers")
	b.holds("one bar", `document.querySelectorAll("main section:first-of-type svg rect").length === 1`)
	b.says("bob/kit-web:1.5")
}

// The timeline has a lane for each of the last day's 12 latest containers, or for all on request. Failed exits are
// marked.
func TestLanes(t *testing.T) {
	_, reader := pair(t)
	b := open(t, browser(t, phone), phone, link(t, reader))
	b.press("Activity")
	b.says("dockchain config set watch_docker true --home /")
	b.says("&& dockchain restart --home /")
	now := time.Now()
	var events []runs.Event
	for i := range 14 {
		begun := runs.Event{At: now.Add(time.Duration(i-20) * time.Hour), Kind: runs.Container, Action: runs.Start, ID: fmt.Sprintf("%064d", i), Name: fmt.Sprint("web-", i), Image: "app:1"}
		ended := begun
		ended.At, ended.Action, ended.Class = begun.At.Add(time.Hour), runs.Die, map[bool]runs.Class{true: runs.Crash, false: runs.Clean}[i%7 == 6]
		if events = append(events, begun); i < 13 { // the last one runs on
			events = append(events, ended)
		}
	}
	slices.SortFunc(events, func(a, b runs.Event) int { return a.At.Compare(b.At) })
	if err := reader.Primary().Journal.Append(t.Context(), events); err != nil {
		t.Fatal(err)
	}
	b.do("reloading", chromedp.Reload())
	b.holds("12 lanes", `document.querySelectorAll("rect.run").length === 12 && document.querySelectorAll("rect.crash").length === 1`)
	b.fits("twelve containers")
	b.press("All 14 containers")
	b.holds("all lanes", `document.querySelectorAll("rect.run").length === 14 && document.querySelectorAll("rect.crash").length === 1`)
	b.holds("a table of them", `[...document.querySelectorAll("details tr")].some(r => r.textContent.startsWith("web-13") && r.textContent.endsWith("running"))`)
	if found := has[[]string](b, faults); len(found) > 0 {
		t.Errorf("containers: %q", found)
	}
}

// The bars of the 30-day chart add up to the totals above it. The test fakes the API response.
func TestThirtyDays(t *testing.T) {
	_, reader := pair(t)
	b := open(t, browser(t, desk), desk, "about:blank")
	b.do("preparing an answer", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `
			const real = fetch;
			window.fetch = (url, how) => String(url).includes("stats/registries") ? Promise.resolve(new Response(JSON.stringify({registries: Array.from({length: 30}, (_, i) => ({
				registry: "docker.io", day: new Date(Date.now() - i * 864e5).toISOString().slice(0, 10), bytes_saved: (i + 1) * 1e8, bytes_from_upstream: 5e7, bytes_from_peers: 2e7, bytes_from_neighbours: 1e7}))}))) : real(url, how);`})
		return err
	}), chromedp.Navigate(link(t, reader)))
	b.press("Activity")
	b.says("46.5 GB saved")
	b.says("of 48 GB pulled in 30 days")
	b.says("600 MB from peers, including 300 MB from neighbours")
	bars := has[map[string]float64](b, barsOf)
	if ratio := bars["near"] / bars["registry"]; math.Abs(ratio-46.5/1.5) > 3 {
		t.Errorf("saved and paid stand %.1f to 1 in the bars: %v", ratio, bars)
	}
	b.press("Show as a table")
	if rows := has[int](b, `document.querySelectorAll("main section:first-of-type tbody tr").length`); rows != 30 {
		t.Errorf("%d days in the table", rows)
	}
}

// bytesOf writes a size as the page does.
func bytesOf(n int64) string {
	if n < 1000 {
		return fmt.Sprint(n, " B")
	}
	f, unit := float64(n)/1000, "kB"
	if f >= 999.5 {
		f, unit = f/1000, "MB"
	}
	digits := 0
	switch {
	case f < 9.995:
		digits = 2
	case f < 99.95:
		digits = 1
	}
	text := fmt.Sprintf("%.*f", digits, f)
	if digits > 0 {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text + " " + unit
}
