//go:build e2e

package network

import (
	"net/netip"
	"os"
	"regexp"
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

// An image on a node with default settings can be found by its infohash alone, through the mainline DHT.
func TestNewDirectoriesAnnounce(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	meeting := lab.findingNode("--mainline-dht", "--mainline-listen", "0.0.0.0:6881")
	by := netip.AddrPortFrom(meeting.place.Addr, 6881).String()
	n := lab.findingNode("--mainline-bootstrap", by, "--bittorrent", "0.0.0.0:4748")
	layout := testnet.Image{Seed: 8, Layers: []int64{1 << 20}}.Lay(t)
	link := regexp.MustCompile(`^magnet:\?xt=urn:btih:[0-9a-f]{40}`).FindString(n.publish("app:1.0", layout).Magnet)
	client, err := lab.Public(netns.Link{})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cmd := client.Command("aria2c", "--seed-time=0", "--dht-entry-point="+by, "--dir", dir, link)
	cmd.Env = append(os.Environ(), "HOME="+t.TempDir())
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	awaitLayout(t, dir, layout)
}
