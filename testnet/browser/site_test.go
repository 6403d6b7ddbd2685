//go:build e2e

package browser_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// On request, the Activity view covers all members of the site and names those that do not respond.
func TestActivityOfSite(t *testing.T) {
	testenv.Program(t, "chromium")
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("what only this page knows"), 0o600); err != nil {
		t.Fatal(err)
	}
	net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
		cfg.Site = site.Config{Name: "office", SecretFile: secret, Machine: fmt.Sprint("machine-", i)}
	}).Start().Connect().AwaitPeers(1)
	reader, other := net.Node(0), net.Node(1)
	publish(t, reader, api.PublishRequest{As: "me/app:1"}, testnet.Image{Seed: 240, Layers: []int64{5000}})
	pulled(t, other, string(reader.Primary().Me.ID)+"/app", "1")
	testnet.Await(t, "the members to meet", func() bool { return reader.Primary().Site.Status().Members == 1 })
	b := open(t, browser(t, desk), desk, link(t, reader))
	b.press("Activity")
	b.says("No pulls yet.")
	b.press("All of office")
	b.says("machine-0")
	b.says("on machine-1")
	b.fits("Activity of a site")
	other.Stop()
	b.press("All of office")
	b.says("no answer")
	b.press("This node")
	b.says("No pulls yet.")
}
