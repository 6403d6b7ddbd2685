package node

import (
	"log/slog"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// With default settings, a private node does not use the mainline DHT and sends nothing unencrypted.
func TestPrivateDefaults(t *testing.T) {
	t.Parallel()
	cfg := DefaultConfig()
	cfg.Home = t.TempDir()
	if _, err := BeginPrivate(t.Context(), cfg, api.NetworkRequest{Name: "acme"}, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	for _, asked := range []bool{false, true} {
		n := &Node{cfg: cfg}
		n.cfg.FindPeersIfPrivate = asked
		if err := n.openPrivate(); err != nil {
			t.Fatal(err)
		}
		if c := n.cfg; n.discoveryEnabled() != asked || c.announcesToMainline() || c.BitTorrent != "" || c.PEX || !c.EncryptLAN {
			t.Errorf("with --find-peers=%v it finds peers: %v, and announces: %v", asked, n.discoveryEnabled(), c.announcesToMainline())
		}
	}
}
