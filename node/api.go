package node

import (
	"net/http"

	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/web"
)

// newHandler returns the HTTP API of one of the node's networks. The primary network's also has the routes of the whole
// process, and passes on the requests for other networks.
func (n *Node) newHandler(of *network.Network) http.Handler {
	m := of.Routes()
	m.Blocks(blocksAPI{n, of})
	m.Loads(loadsAPI{of.Loads, &n.registryGuard})
	if of != n.primary {
		return m
	}
	m.Page(httpapi.Page{Files: web.Handler(), Token: func() string { return n.token }, URL: n.pageURL})
	m.Networks(networksAPI{n})
	if n.pushListener != nil {
		m.PushListener(n.pushListener.Open)
	}
	if n.online {
		m.Stop(n.stop)
	}
	return httpapi.Dispatch(m, n.secondaryHandler, networksAPI{n})
}

// secondaryHandler returns the API of the named network, or nil for the primary one.
func (n *Node) secondaryHandler(name string) (http.Handler, error) {
	if n.namesPrimary(name) {
		return nil, nil
	}
	s, err := n.networks.get(name)
	return s.handler, err
}
