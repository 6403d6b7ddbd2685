package node

import "github.com/dockchains/dockchain/node/api"

// Addresses returns the addresses that the node is listening on.
func (n *Node) Addresses() api.Addresses {
	a := api.Addresses{Peer: []string{}}
	if n.host == nil {
		return a
	}
	if n.primary != nil {
		a = n.primary.Addresses()
		a.Peer, a.BitTorrent = n.host.Addrs(), ""
		return a
	}
	a.Socket, a.Peer, a.BitTorrent = n.cfg.socketPath(), n.host.Addrs(), n.swarm.Addr()
	a.GroupSocket = n.cfg.GroupSocket
	if n.apiTCP != nil {
		a.API = n.apiTCP.Addr().String()
	}
	if n.registryListener != nil {
		a.Registry = n.registryListener.Addr().String()
	}
	if n.mirrorListener != nil {
		a.Mirror = n.mirrorListener.Addr().String()
	}
	if n.metricsServer != nil {
		a.Metrics = n.metricsServer.listener.Addr().String()
	}
	if n.events != nil {
		a.Events = n.events.listener.Addr().String()
	}
	return a
}
