//go:build e2e

package browser_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

var (
	update        = flag.Bool("update", false, "rewrite docs/page.png")
	shownVersion  = flag.String("version", "dev", "the nodes' `version` in docs/page.png")
	screenshotDir = flag.String("screenshots", "", "save screenshots of the views in this `directory`")
)

// brokenWords lists the words that continue on another line. Only those too long for a line, such as digests, may.
const brokenWords = `(() => {
	const found = [], texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), range = new Range();
	while (texts.nextNode()) {
		for (const {0: word, index} of texts.currentNode.data.matchAll(/[a-z0-9]+/gi)) {
			range.setStart(texts.currentNode, index);
			range.setEnd(texts.currentNode, index + word.length);
			const lines = new Set([...range.getClientRects()].filter(r => r.width).map(r => r.top));
			if (word.length <= 24 && lines.size > 1) found.push(word + " in " + texts.currentNode.data.slice(0, 60));
		}
	}
	return found;
})()`

// checkBothSizes is checkAppearance on a phone, and then on a desktop.
func (b *tab) checkBothSizes(view string) {
	b.t.Helper()
	for _, s := range []size{phone, desk} {
		b.resize(s)
		b.checkAppearance(view)
	}
}

// checkAppearance checks the current view's width, line breaks, contrast and controls in light and dark mode. With
// -screenshots, it also saves a picture of each.
func (b *tab) checkAppearance(view string) {
	b.t.Helper()
	width := has[int](b, "innerWidth")
	if found := has[[]string](b, brokenWords); len(found) > 0 {
		b.t.Errorf("%s at %d pixels breaks words: %q", view, width, found)
	}
	for _, scheme := range []string{"light", "dark"} {
		name := fmt.Sprintf("%s-%d-%s", strings.ReplaceAll(view, " ", "-"), width, scheme)
		b.do("switching to "+scheme, theme(scheme))
		b.fits(name)
		if found := has[[]string](b, faults); len(found) > 0 {
			b.t.Errorf("%s: %q", name, found[:min(len(found), 8)])
		}
		if *screenshotDir != "" {
			writeFile(b.t, filepath.Join(*screenshotDir, name+".png"), b.screenshot())
		}
	}
}

func (b *tab) resize(s size) {
	b.t.Helper()
	b.do("resizing", chromedp.EmulateViewport(int64(s.width), int64(s.height)))
}

// screenshot returns a PNG of the whole page.
func (b *tab) screenshot() []byte {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	picture, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
	if err != nil {
		b.t.Fatalf("taking a screenshot: %v", err)
	}
	return picture
}

// withPalette shrinks a PNG by reducing it to its 256 most frequent colours.
func withPalette(t *testing.T, picture []byte) []byte {
	t.Helper()
	full, err := png.Decode(bytes.NewReader(picture))
	if err != nil {
		t.Fatal(err)
	}
	counts := map[color.Color]int{}
	for y := range full.Bounds().Dy() {
		for x := range full.Bounds().Dx() {
			counts[full.At(x, y)]++
		}
	}
	colours := slices.SortedFunc(maps.Keys(counts), func(a, b color.Color) int { return counts[b] - counts[a] })
	reduced := image.NewPaletted(full.Bounds(), colours[:min(len(colours), 256)])
	draw.Draw(reduced, full.Bounds(), full, image.Point{}, draw.Src)
	var out bytes.Buffer
	if err := png.Encode(&out, reduced); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func writeFile(t *testing.T, path string, data []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// publishSamples publishes three repositories of synthetic images as n's own author.
func publishSamples(t *testing.T, n *testnet.Node) {
	t.Helper()
	for i, sample := range []struct{ name, description string }{
		{"api:1.9", "Example HTTP API"},
		{"api:1.10", "Example HTTP API"},
		{"api:2.0", "Example HTTP API"},
		{"web:1.4", "Example front end"},
		{"worker:0.7", "Example worker for background jobs"},
	} {
		req := api.PublishRequest{
			As:          "me/" + sample.name,
			Description: sample.description,
			Readme:      "# Usage\n\nStart the server:\n\n```\nserve --port 8080\n```\n",
		}
		img := testnet.Image{
			Seed:      uint64(500 + i),
			Layers:    []int64{int64(i+1) << 20},
			Platforms: []string{"linux/amd64", "linux/arm64"},
		}
		n.AwaitSearch(sample.name, publish(t, n, req, img).Digest)
	}
}

// The README's picture shows a site of three nodes that pulled synthetic images from two registries on loopback. Each
// figure in it comes from those pulls, which the nodes' clocks spread over a day. With -update, the test saves it.
func TestReadmeScreenshot(t *testing.T) {
	const maxBytes = 100_000
	var hoursAgo atomic.Int64
	hoursAgo.Store(23)
	s := newOfficeWith(t, func(cfg *node.Config) {
		cfg.Now = func() time.Time { return time.Now().Add(-time.Duration(hoursAgo.Load()) * time.Hour) }
		cfg.Version = *shownVersion
	}, "ci-1", "ci-2", "ci-3")
	const (
		builder = "hub.example/base/builder:1.9"
		oldAPI  = "registry.example/shop/api:2.3"
		api     = "registry.example/shop/api:2.4"
		web     = "registry.example/shop/web:1.12"
		migrate = "registry.example/shop/migrate:2.4"
	)
	for name, size := range map[string]int64{builder: 18, oldAPI: 12, api: 12, web: 8, migrate: 6} {
		s.push(name, size<<20)
	}
	for _, pull := range []struct {
		hoursAgo int64
		name     string
		nodes    []int
	}{
		{22, builder, []int{1, 2}},
		{21, oldAPI, []int{0, 1, 2, 0}},
		{20, builder, []int{0, 1}},
		{19, oldAPI, []int{2}},
		{13, builder, []int{2}},
		{7, oldAPI, []int{0, 1}},
		{6, web, []int{2, 0, 1, 2}},
		{5, builder, []int{0, 1, 2}},
		{4, web, []int{0, 1}},
		{3, api, []int{0, 1, 2, 0, 1}},
		{2, builder, []int{1, 2}},
		{1, api, []int{2, 0}},
		{0, migrate, []int{1}},
	} {
		hoursAgo.Store(pull.hoursAgo)
		s.pull(pull.name, pull.nodes...)
	}
	window := size{"readme", desk.width, 480}
	b := open(t, browser(t, window, chromedp.Flag("disable-lcd-text", true)), window, link(t, s.Node(0)))
	b.do("switching to light", theme("light"))
	b.press("All of office")
	b.answers(survives, "1 at risk")
	b.says("3 of 3 members answered")
	s.startSlowPull("registry.example/shop/worker:0.7", 2)
	b.holds("some progress", `document.querySelectorAll("progress").length === 1 &&
		document.querySelector("progress").position > 0.1`)
	picture := withPalette(t, b.screenshot())
	if len(picture) >= maxBytes {
		t.Fatalf("the screenshot has %d bytes, want less than %d", len(picture), maxBytes)
	}
	if *update {
		writeFile(t, "../../docs/page.png", picture)
	}
}
