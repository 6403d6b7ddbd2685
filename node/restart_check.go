package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/serve/ports"
)

// CheckRestart returns the reasons why [New] would fail with next once n is closed. It calls the same functions as New,
// except those that open the stores, which n has locked. Like New, it creates missing keys and tokens.
func (n *Node) CheckRestart(ctx context.Context, next Config) error {
	if next.Home != n.cfg.Home {
		return fmt.Errorf("home: a restart cannot move the node from %s to %s", n.cfg.Home, next.Home)
	}
	if err := next.Validate(); err != nil {
		return err
	}
	next = next.WithServed()
	peerListeners, networkErr := n.primary.CheckReopen(next)
	return errors.Join(
		ports.Check(n.cfg.Sockets, slices.Concat(clientListeners(next), peerListeners), n.heldListeners()),
		n.checkGroupSocket(next.GroupSocket),
		next.CheckFiles(),
		networkErr,
		checkKeys(next),
		n.checkInvitation(ctx, next.Invitation),
	)
}

// clientListeners returns the addresses for clients without which a node with the settings c does not start.
func clientListeners(c Config) []ports.Listener {
	shared := func(addr string) string {
		where, _ := c.ServedAddr(addr)
		return cmp.Or(where, c.ForContainer(addr))
	}
	return ports.ListenersAt(api.Addresses{
		Registry: shared(c.Registry),
		Mirror:   shared(c.Mirror),
		API:      c.ForContainer(c.API),
		Metrics:  c.Metrics,
		Events:   c.Events,
	})
}

// heldListeners returns the addresses that Close releases, including those chosen for port 0.
func (n *Node) heldListeners() []ports.Listener {
	if !n.online {
		return nil
	}
	return slices.Concat(clientListeners(n.cfg), n.primary.Listeners(), ports.ListenersAt(n.Addresses()))
}

func checkKeys(c Config) error {
	_, certErr := loopbackCertificate(c)
	_, err := listeners.LoadOrCreateToken(c.TokenFile())
	if err != nil {
		err = fmt.Errorf("reading the API token: %w", err)
	}
	return errors.Join(certErr, err)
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
	all := networksAPI{n}
	all.networks.changeMu.Lock()
	defer all.networks.changeMu.Unlock()
	_, _, err = all.checkJoin(ctx, i, localName)
	return err
}
