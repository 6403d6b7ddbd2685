//go:build e2e

package browser_test

import (
	"net"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/guests"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// The node's page and the guests' page show the author's scans and SBOM. The node's page has no empty boxes.
func TestAttachmentsOnPages(t *testing.T) {
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Guests = guests.Config{Name: "localhost:8080", Listen: "127.0.0.1:0"}
	}).Start().Node(0)
	c := api.NewLocalClient(n.Handler())
	img := testnet.Image{Seed: 470, Layers: []int64{1000}, Platforms: []string{"linux/amd64", "linux/arm64"}}
	publish(t, n, api.PublishRequest{As: "me/app:1.0"}, img)
	for typ, predicate := range map[string]string{
		"https://spdx.dev/Document":  `{"spdxVersion":"SPDX-2.3"}`,
		"https://example.org/review": `{"passed":true}`,
		"https://example.org/grype": `{"descriptor":{"name":"grype","timestamp":"2026-04-05T06:07:08Z"},
			"matches":[{"vulnerability":{"severity":"Critical"}},{"vulnerability":{"severity":"High"}}]}`,
		"https://example.org/trivy": `{"SchemaVersion":2,"ArtifactType":"container_image",
			"Metadata":{"ImageConfig":{"os":"linux","architecture":"arm64"}},"Results":[{"Class":"os-pkgs"}]}`,
	} {
		req := api.AttestRequest{Target: "me/app:1.0", PredicateType: typ, Predicate: []byte(predicate)}
		if _, err := c.Attest(t.Context(), req); err != nil {
			t.Fatal(err)
		}
	}
	b := openImages(t, browser(t, desk), desk, link(t, n))
	check := func(view string) {
		for _, text := range []string{
			"1 critical, 1 high, 0 medium, 0 low", "Grype", "unknown platform",
			"0 critical, 0 high, 0 medium, 0 low", "Trivy, undated, linux/arm64",
			"SPDX", "https://example.org/review",
		} {
			b.says(text)
		}
		b.checkBothSizes(view)
	}
	b.says("me/app:1.0")
	has[bool](b, `(location.hash = "#/image/me%2Fapp%3A1.0", true)`)
	b.says("Ask the author a question")
	check("image with attachments")
	if text := b.text(); strings.Contains(text, "Endorsements") || strings.Contains(text, "Questions and answers") {
		t.Errorf("the page has an empty box:\n%s", text)
	}

	status, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(status.Guests.Listen)
	b.do("opening the guests' page", chromedp.Navigate("http://localhost:"+port+"/app"))
	check("guests image with attachments")
}
