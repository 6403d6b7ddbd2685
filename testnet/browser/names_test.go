//go:build e2e

package browser_test

import (
	"net"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/trust/claims"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

// The page names an image by its author's domain, lists all names as text, and marks one that looks like a friend's.
func TestNames(t *testing.T) {
	testenv.Program(t, "chromium")
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	web, err := netns.NewWeb(l)
	if err != nil {
		t.Fatal(err)
	}
	defer web.Close()
	nodes := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) {
		cfg.Names = claims.Config{Check: true, Roots: web.Roots(), Dial: web.Dial}
	}).Start().Connect()
	reader, stranger := api.NewLocalClient(nodes.Node(0).Handler()), api.NewLocalClient(nodes.Node(1).Handler())
	pub := publish(t, nodes.Node(1), api.PublishRequest{As: "me/app:1"}, testnet.Image{Seed: 450, Layers: []int64{1000}})
	web.Put("", "# <img src=x onerror=alert(1)>\n"+pub.Author)
	if _, err := stranger.Claim(t.Context(), api.ClaimRequest{Name: "<b>x</b>.example"}); err == nil {
		t.Error("markup can be claimed")
	}
	for _, name := range []string{"a1ice.example", "\u0430lice.example"} {
		c, err := stranger.Claim(t.Context(), api.ClaimRequest{Name: name})
		if err == nil {
			_, err = reader.Fetch(t.Context(), api.FetchRequest{Target: c.Claim.Name + "/app:1"}, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := reader.SetAlias(t.Context(), api.Alias{Name: "alice.example", Author: string(testnet.Idler(t).ID), Force: true}); err != nil {
		t.Fatal(err)
	}
	b := openImages(t, browser(t, phone), phone, link(t, nodes.Node(0)))
	b.says("xn--lice-43d.example/app:1")
	b.says("a1ice.example looks like alice.example")
	has[bool](b, `(location.hash = "#/image/xn--lice-43d.example%2Fapp%3A1", true)`)
	b.says("a1ice.example (verified")
	b.says("xn--lice-43d.example (verified")
	b.says("Signed by a stranger")
	b.fits("names")
	if found := has[[]string](b, faults); len(found) > 0 {
		t.Errorf("the page has %q", found)
	}
}
