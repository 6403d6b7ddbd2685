//go:build e2e

package browser_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/dockchains/dockchain/node/exchange"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

var (
	update        = flag.Bool("update", false, "rewrite docs/page.png")
	screenshotDir = flag.String("screenshots", "", "save screenshots of the views in this `directory`")
)

// checkAppearance checks the current view's width, contrast and controls in light and dark mode. With -screenshots, it
// also saves a picture of each.
func (b *tab) checkAppearance(view string) {
	b.t.Helper()
	width := has[int](b, "innerWidth")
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
	png, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
	if err != nil {
		b.t.Fatalf("taking a screenshot: %v", err)
	}
	return png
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
		req := exchange.PublishRequest{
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

// The README's picture stays small. With -update, the test saves it.
func TestReadmeScreenshot(t *testing.T) {
	const maxBytes = 100_000
	n := testnet.New(t, 3).Start().Connect().AwaitPeers(2).Node(0)
	publishSamples(t, n)
	pulled(t, n, "me/api", "2.0")
	window := size{"readme", desk.width, 480}
	b := open(t, browser(t, window), window, link(t, n))
	b.do("switching to light", theme("light"))
	for _, text := range []string{"public · open to anyone", "2 peers", "3 results"} {
		b.says(text)
	}
	png := b.screenshot()
	if len(png) >= maxBytes {
		t.Fatalf("the screenshot has %d bytes, want less than %d", len(png), maxBytes)
	}
	if *update {
		writeFile(t, "../../docs/page.png", png)
	}
}
