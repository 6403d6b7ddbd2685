package node

import (
	"errors"
	"syscall"

	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/private/multinet"
	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// namesPrimary reports whether name is what the user calls the primary network.
func (n *Node) namesPrimary(name string) bool {
	return name == n.primary.LocalName() || name == n.primary.PrivateName()
}

// network returns the network with the given local name, and opens it if needed.
func (n *Node) network(name string) (*network.Network, error) {
	if n.namesPrimary(name) {
		return n.primary, nil
	}
	s, err := n.networks.get(name)
	return s.network, err
}

// openNetworks returns the networks that are open now, primary first. It waits for none that is being opened.
func (n *Node) openNetworks() []*network.Network {
	all := []*network.Network{n.primary}
	for _, s := range n.networks.secondaries() {
		if s.Network != nil {
			all = append(all, s.Network)
		}
	}
	return all
}

// allNetworks returns all networks that the node has joined, primary first. get is networkList.get, or getLocked.
func (n *Node) allNetworks(get func(name string) (secondary, error)) ([]multinet.Network, error) {
	all := []multinet.Network{n.primary.Multinet()}
	names, err := datadir.SecondaryNames(n.cfg.Home)
	for _, name := range names {
		if s, err := get(name); err != nil {
			all = append(all, multinet.Network{Name: name, Private: true, Err: err})
		} else {
			all = append(all, s.network.Multinet())
		}
	}
	return all, err
}

// openSecondary opens the named secondary network, on a peer port of its own.
func (n *Node) openSecondary(name string) (_ secondary, err error) {
	cfg := n.cfg.ForSecondary(name)
	if n.online {
		if cfg.Peer, err = listeners.SecondaryAddrs(cfg.Sockets, cfg.Home, cfg.Peer, n.secondaryPorts()); err != nil {
			return secondary{}, err
		}
	}
	if err := cfg.Validate(); err != nil {
		return secondary{}, err
	}
	log := n.log.With("network", name)
	opts := network.Options{Offline: !n.online, RegistryPrefix: name, Watching: n.primary, Patches: n.primary.Patches()}
	opened, err := network.Open(cfg, opts, process{n}, log)
	if errors.Is(err, syscall.EADDRINUSE) {
		log.Warn("a network's port is taken, so it uses another one until the next start; "+
			"the addresses in its invitations do not reach this node", "err", err)
		for i := range cfg.Peer {
			cfg.Peer[i] = listeners.WithPort(cfg.Peer[i], 0)
		}
		opened, err = network.Open(cfg, opts, process{n}, log)
	}
	if err != nil {
		return secondary{}, err
	}
	if err := n.syncBlocks(opened); err != nil {
		return secondary{}, errors.Join(err, opened.Close())
	}
	n.requireNetworks()
	opened.AcceptPeers()
	return secondary{network: opened, handler: n.newHandler(opened)}, nil
}

// requireNetworks records that the node must not start without its present networks. A failure only warns, because a
// node must work on a full disk.
func (n *Node) requireNetworks() {
	if err := datadir.RequireNetworks(n.cfg.Home); err != nil {
		n.log.Warn("cannot record which networks the node needs; the next start tries again", "err", err)
	}
}

// secondaryPorts returns the ports of the secondary networks, which may not be listening yet.
func (n *Node) secondaryPorts() (ports []int) {
	names, _ := datadir.SecondaryNames(n.cfg.Home) // at worst, the caller tries a port that is taken
	for _, name := range names {
		if port, err := listeners.SecondaryPort(datadir.SecondaryHome(n.cfg.Home, name)); err == nil {
			ports = append(ports, port)
		}
	}
	return ports
}
