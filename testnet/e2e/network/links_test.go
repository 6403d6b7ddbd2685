//go:build e2e

package network

import (
	"fmt"
	"os"
	"strings"
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

// A node behind NAT gets its BitTorrent port forwarded, so that its magnet links work in a client with default
// settings.
func TestLinkThroughRouter(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	place, err := lab.Home(netns.Cone, netns.Link{})
	if err == nil {
		err = place.ForwardPorts()
	}
	if err != nil {
		t.Fatal(err)
	}
	node := lab.run(place, "--port-mapping", "--bittorrent", "0.0.0.0:4748")
	layout := testnet.Image{Seed: 6, Layers: []int64{1 << 20}}.Lay(t)
	pub := node.publish("app:1.0", layout)
	if private := "&x.pe=" + place.Inside.String() + ":4748"; !strings.Contains(pub.Magnet, private) {
		t.Logf("at first the link names %s", pub.Magnet) // the router was quick
	}
	outside := "&x.pe=" + place.Addr.String() + ":"
	var link string
	testnet.AwaitNil(t, "the link to name the router's address", func() error {
		shown, err := node.Show(t.Context(), pub.Ref)
		if link = shown.Magnet; err == nil && (!strings.Contains(link, outside) || !strings.Contains(link, "&x.dc=/ip4/"+place.Addr.String()+"/")) {
			err = fmt.Errorf("it is %s", link)
		}
		return err
	})
	if strings.Contains(link, place.Inside.String()) {
		t.Errorf("a private address is told beside a public one: %s", link)
	}
	client, err := lab.Public(netns.Link{})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cmd := client.Command("aria2c", "--seed-time=0", "--dir", dir, link)
	cmd.Env = append(os.Environ(), "HOME="+t.TempDir())
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	awaitLayout(t, dir, layout)
}
