package scenarios

import (
	"log/slog"
	"regexp"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// All magnet links for an image list the same addresses: those of the node that has it.
func TestLinksAreAlike(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) {
			cfg.BitTorrent, cfg.WebSeeds = "0.0.0.0:0", []string{"http://w.example/images/"}
		}).Start().Connect().AwaitPeers(1)
		publisher, other := net.Node(0), net.Node(1)
		pub := publisher.Publish("app:1", testnet.Image{Seed: 5, Layers: []int64{1000}})
		for _, part := range []string{"&x.pe=", "&x.dc=/ip4/", "&ws=http://w.example/images/"} {
			if !strings.Contains(pub.Magnet, part) {
				t.Errorf("the link has no %s: %s", part, pub.Magnet)
			}
		}
		ctx := t.Context()
		shown, err := publisher.Primary().Actions.Images.Show(ctx, pub.Ref)
		if err != nil {
			t.Fatal(err)
		}
		verified, err := publisher.Primary().Verifier.VerifyImage(ctx, api.VerifyRequest{Target: pub.Ref}, nil)
		if err != nil {
			t.Fatal(err)
		}
		pinned := pin(t, publisher, api.PinRequest{Target: pub.Ref})
		for what, link := range map[string]string{
			"show": shown.Magnet, "search": publisher.Search("app")[0].Magnet, "search for the link": publisher.Search("<" + pub.Magnet + ">")[0].Magnet,
			"verify": verified.Magnet, "pin": pinned.Magnet,
		} {
			if link != pub.Magnet {
				t.Errorf("%s gives %s, publish %s", what, link, pub.Magnet)
			}
		}

		other.AwaitSearch("app", pub.Digest)
		link := other.Search("app")[0].Magnet
		if !strings.Contains(link, "&x.dc=/ip4/") || strings.Contains(link, "&x.pe=") || strings.Contains(link, "&ws=") {
			t.Errorf("who does not have it says so: %s", link)
		}
		shown, err = other.Primary().Actions.Images.Show(ctx, other.Search("app")[0].Ref)
		if err != nil {
			t.Fatal(err)
		}
		if holder := publisher.Primary().Host.ID().String(); !strings.Contains(shown.Magnet, holder) || len(shown.Holders) != 1 || !strings.Contains(shown.Holders[0], holder) {
			t.Errorf("who has it is not told: %s, %v", shown.Magnet, shown.Holders)
		}
		if again := other.Search("app")[0].Magnet; again != shown.Magnet {
			t.Errorf("search gives %s, show %s", again, shown.Magnet)
		}
		// The link alone leads to the image and into the network, though its maker has gone.
		other.Stop()
		fresh := net.Add()
		fresh.Fetch(strings.ReplaceAll(shown.Magnet, "&", "&amp;"))
		fresh.AwaitPeers(1)

		publisher.Stop()
		alone, err := node.OpenOffline(node.Loopback(publisher.Home()), slog.New(slog.DiscardHandler)) // as commands do
		if err != nil {
			t.Fatal(err)
		}
		defer alone.Close()
		shown, err = alone.Primary().Actions.Images.Show(ctx, pub.Ref)
		want := regexp.MustCompile(`&(x\.pe|x\.dc|tr)=[^&]*`).ReplaceAllString(pub.Magnet, "") // without this machine's addresses
		if err != nil || shown.Magnet != want {
			t.Errorf("without its node show gives %s, %v, want %s", shown.Magnet, err, want)
		}
	})
}
