package node

import (
	"crypto/x509"
	"net"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/private/multinet"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// process implements [network.Process].
type process struct{ n *Node }

func (p process) Listeners() api.Addresses {
	n := p.n
	return api.Addresses{
		Socket:      datadir.SocketPath(n.cfg.Home),
		GroupSocket: n.cfg.GroupSocket,
		API:         addrOf(n.apiTCP),
		Registry:    addrOf(n.registryListener),
		Mirror:      addrOf(n.mirrorListener),
		Metrics:     addrOf(n.metricsListener),
		Events:      addrOf(n.eventsListener),
	}
}

// addrOf returns the address of l, or "" if l is nil.
func addrOf(l net.Listener) string {
	if l == nil {
		return ""
	}
	return l.Addr().String()
}

func (p process) IsRegistry(host string) bool {
	return p.n.cfg.NamesRegistry(host, addrOf(p.n.registryListener))
}

func (p process) Certificates() map[string]*x509.Certificate {
	all := map[string]*x509.Certificate{}
	for setting, guard := range map[string]httpapi.Door{"registry_cert": p.n.registryGuard, "api_cert": p.n.apiGuard} {
		if guard.Certificate == nil {
			continue
		}
		if cert, err := guard.Certificate.Current(); err == nil && cert.Leaf != nil {
			all[setting] = cert.Leaf
		}
	}
	return all
}

func (p process) RefusedUsers() (users []api.RefusedUser) {
	guard := p.n.accounts
	if guard == nil {
		return nil
	}
	for _, user := range guard.Refused() {
		users = append(users, api.RefusedUser{User: user.String(), Fix: guard.Advice(user)})
	}
	return users
}

func (p process) OpenNetworks() []*network.Network { return p.n.openNetworks() }

func (p process) AllNetworks() ([]multinet.Network, error) { return p.n.allNetworks(p.n.networks.get) }
