//go:build e2e

package browser_test

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

func TestImpostorWithoutHolder(t *testing.T) {
	s := newScene(t)
	req := api.PublishRequest{As: "me/kit-wbe:1", Description: "signed by bob, whom you trust"}
	img := publish(t, s.stranger, req, testnet.Image{Seed: 1010, Layers: []int64{100}, Steps: []string{"RUN \u202eevil"}})
	s.reader.AwaitSearch("kit-wbe", img.Digest)

	b := openImages(t, browser(t, desk), desk, link(t, s.reader))
	has[string](b, `location.hash = "#/search/kit-wbe"`)
	b.says("looks like bob/kit-web, which you trust")
	has[string](b, `location.hash = "#/image/" + encodeURIComponent(`+quote(img.Author+"/kit-wbe:1")+`)`)
	b.holds("the quoted description", `document.querySelector(".quoted")?.textContent.endsWith("whom you trust")`)
	b.says("\ufffdevil")

	s.stranger.Stop()
	has[string](b, `location.hash = "#/image/" + encodeURIComponent(`+quote(img.Author+"/kit-debug:1.29")+`)`)
	b.says("No holder answers.")
}
