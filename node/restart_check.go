package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"syscall"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/serve/ports"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p"
)

// CheckRestart returns the reasons why [New] would fail with next once n is closed. It calls the same functions as New,
// except those that open the stores, which n has locked. Like New, it creates missing keys and tokens.
func (n *Node) CheckRestart(ctx context.Context, next Config) (err error) {
	if next.Home != n.cfg.Home {
		return fmt.Errorf("home: a restart cannot move the node from %s to %s", n.cfg.Home, next.Home)
	}
	trial := &Node{cfg: next.withServed(), log: slog.New(slog.DiscardHandler), online: true, store: n.store}
	if err := errors.Join(next.Validate(), trial.openPrivate()); err != nil {
		return err
	}
	if trial.private == nil {
		if err := trial.markPrivate(); err != nil { // fails if the invitation is gone
			return err
		}
	}
	if trial.cfg.Network, err = datadir.Network(next.Home, trial.cfg.Network); err != nil {
		return err
	}
	n.protectSecrets()
	next.CIKey = cmp.Or(next.CIKey, n.cfg.CIKey) // the new process inherits it
	return errors.Join(
		ports.Check(n.cfg.Sockets, trial.boundListeners(), n.heldListeners()),
		n.checkGroupSocket(next.GroupSocket),
		next.CheckFiles(),
		datadir.CheckComplete(next.Home),
		datadir.CheckLinks(next.Home),
		next.checkGatewayAudience(),
		n.checkGatewayNames(next.gateway()),
		trial.checkKeys(),
		trial.checkNetwork(),
		trial.checkTrustFile(),
		n.checkInvitation(ctx, next.Invitation),
	)
}

// boundListeners returns the addresses without which the node does not start.
func (n *Node) boundListeners() []ports.Listener {
	c := n.cfg
	shared := func(addr string) string {
		if where, _ := c.servedAddr(addr); where != "" {
			return where
		}
		return c.forContainer(addr)
	}
	all := listenersAt(api.Addresses{
		Registry:   shared(c.Registry),
		Mirror:     shared(c.Mirror),
		API:        c.forContainer(c.API),
		Metrics:    c.Metrics,
		Events:     c.Events,
		BitTorrent: c.BitTorrent,
		Peer:       c.Peer,
	})
	if s := n.swarmConfig(); s.DHT || s.AskDHT {
		all = append(all, ports.Listener{Setting: "mainline-listen", Addr: s.DHTListen})
	}
	return all
}

// heldListeners returns the addresses that Close releases, including those chosen for port 0.
func (n *Node) heldListeners() []ports.Listener {
	if !n.online {
		return nil
	}
	return append(n.boundListeners(), listenersAt(n.Addresses())...)
}

func listenersAt(a api.Addresses) []ports.Listener {
	all := []ports.Listener{
		{Setting: "registry", Addr: a.Registry},
		{Setting: "mirror", Addr: a.Mirror},
		{Setting: "api", Addr: a.API},
		{Setting: "metrics", Addr: a.Metrics},
		{Setting: "events", Addr: a.Events},
		{Setting: "bittorrent", Addr: a.BitTorrent},
	}
	for _, addr := range a.Peer {
		all = append(all, ports.Listener{Setting: "peer", Addr: addr})
	}
	return all
}

// checkGroupSocket binds and removes the socket at path, unless n is serving it.
func (n *Node) checkGroupSocket(path string) error {
	if path == "" {
		return nil
	}
	l, err := httpapi.ListenGroupSocket(path)
	if err == nil {
		return l.Close()
	}
	wanted, _ := os.Stat(path)
	own, _ := os.Stat(n.cfg.GroupSocket)
	if errors.Is(err, syscall.EADDRINUSE) && os.SameFile(wanted, own) {
		return nil
	}
	return fmt.Errorf("group-socket: %w", err)
}

func (n *Node) checkKeys() error {
	_, certErr := n.cfg.loopbackCertificate()
	return errors.Join(
		certErr,
		n.cfg.authorDir().Check(),
		checkFile("opening this node's witness", n.cfg.witnessKey(), authorkeys.LoadOrCreateKey),
		checkFile("reading the API token", n.cfg.tokenPath(), listeners.LoadOrCreateToken),
	)
}

func (n *Node) checkNetwork() (err error) {
	if n.peerKey, err = p2p.LoadOrCreateKey(n.cfg.peerKey()); err != nil {
		return fmt.Errorf("opening the peer identity: %w", err)
	}
	return errors.Join(n.hostConfig().Validate(), n.swarmConfig().Validate())
}

func (n *Node) checkTrustFile() error {
	deps := trustpolicy.PolicyFileDeps{Store: n.store, IsRegistry: n.isRegistry}
	if err := trustpolicy.NewPolicyFile(n.cfg.trustFile(), deps, n.log).Err(); err != nil {
		return fmt.Errorf("reading the people you trust: %w", err)
	}
	return nil
}

// checkInvitation returns an error if joinInvited would reject the invitation that the setting names.
func (n *Node) checkInvitation(ctx context.Context, setting string) error {
	if setting == "" {
		return nil
	}
	text, err := membership.ReadInvitation(setting)
	if err != nil {
		return err
	}
	if skip, err := n.canSkipInvitation(text); skip || err != nil {
		return err
	}
	i, localName, err := membership.InvitationOf(api.NetworkRequest{Invitation: text})
	if err != nil {
		return err
	}
	all := networksAPI{n.secondaries}
	all.changeMu.Lock()
	defer all.changeMu.Unlock()
	_, _, err = all.checkJoin(ctx, i, localName)
	return err
}
