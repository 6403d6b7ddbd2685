package network

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/config"
	"github.com/dockchains/dockchain/node/serve/ports"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p"
)

// CheckReopen returns the reasons why [Open] would fail with next once n is closed. It calls the same functions as Open,
// except those that open the stores, which n has locked. Like Open, it creates missing keys.
//
// It also returns the addresses that the network would bind, which the caller checks together with its own.
func (n *Network) CheckReopen(next config.Config) ([]ports.Listener, error) {
	trial := &Network{cfg: next, log: slog.New(slog.DiscardHandler), online: true, Store: n.Store}
	if err := trial.openPrivate(); err != nil {
		return nil, err
	}
	if trial.private == nil {
		if err := trial.markPrivate(); err != nil { // fails if the invitation is gone
			return nil, err
		}
	}
	var err error
	if trial.cfg.Network, err = datadir.Network(next.Home, trial.cfg.Network); err != nil {
		return nil, err
	}
	n.protectSecrets()
	next.CIKey = cmp.Or(next.CIKey, n.cfg.CIKey) // the new process inherits it
	return trial.Listeners(), errors.Join(
		datadir.CheckComplete(next.Home),
		datadir.CheckLinks(next.Home),
		datadir.CheckNetworks(next.Home),
		next.CheckGatewayAudience(),
		n.checkGatewayNames(next.Gateway()),
		trial.checkKeys(),
		trial.checkHost(),
		trial.checkTrustFile(),
	)
}

// Listeners returns the configured addresses without which the network does not open.
func (n *Network) Listeners() []ports.Listener {
	all := ports.ListenersAt(api.Addresses{BitTorrent: n.cfg.BitTorrent, Peer: n.cfg.Peer})
	if s := n.swarmConfig(); s.DHT || s.AskDHT {
		all = append(all, ports.Listener{Setting: "mainline-listen", Addr: s.DHTListen})
	}
	return all
}

func (n *Network) checkKeys() error {
	_, err := authorkeys.LoadOrCreateKey(n.cfg.WitnessKeyFile())
	if err != nil {
		err = fmt.Errorf("opening this node's witness: %w", err)
	}
	return errors.Join(n.cfg.AuthorDir().Check(), err)
}

func (n *Network) checkHost() (err error) {
	if n.peerKey, err = p2p.LoadOrCreateKey(n.cfg.PeerKeyFile()); err != nil {
		return fmt.Errorf("opening the peer identity: %w", err)
	}
	return errors.Join(n.hostConfig().Validate(), n.swarmConfig().Validate())
}

func (n *Network) checkTrustFile() error {
	isRegistry := func(host string) bool { return n.cfg.NamesRegistry(host, "") }
	deps := trustpolicy.PolicyFileDeps{Store: n.Store, IsRegistry: isRegistry}
	if err := trustpolicy.NewPolicyFile(n.cfg.TrustFile(), deps, n.log).Err(); err != nil {
		return fmt.Errorf("reading the people you trust: %w", err)
	}
	return nil
}
