package network

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/config"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/p2p"
)

// With default settings, a private node does not use the mainline DHT and sends nothing unencrypted.
func TestPrivateDefaults(t *testing.T) {
	t.Parallel()
	cfg := config.Config{Home: t.TempDir(), Peer: p2p.EveryAddress(), BitTorrent: config.DefaultBitTorrent}
	cfg.FindPeers, cfg.PEX, cfg.MainlineByHome = true, true, true
	invitation, name, err := membership.InvitationOf(api.NetworkRequest{Name: "acme"})
	if err := errors.Join(err, membership.Write(cfg.Home, invitation, name)); err != nil {
		t.Fatal(err)
	}
	for _, asked := range []bool{false, true} {
		n := &Network{cfg: cfg}
		n.cfg.FindPeersIfPrivate = asked
		if err := n.openPrivate(); err != nil {
			t.Fatal(err)
		}
		c, finds := n.cfg, n.discoveryConfig() != nil
		if finds != asked || c.AnnouncesToMainline() || c.BitTorrent != "" || c.PEX || !c.EncryptLAN {
			t.Errorf("with --find-peers=%v it finds peers: %v, and announces: %v", asked, finds, c.AnnouncesToMainline())
		}
	}
}
