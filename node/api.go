package node

import (
	"net/http"

	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/web"
)

// newHandler returns the HTTP API of one of the node's networks.
func (n *Node) newHandler(of *network.Network) http.Handler {
	options := of.APIOptions()
	options.Page = &httpapi.Page{Files: web.Handler(), Token: func() string { return n.token }, URL: n.pageURL}
	options.Blocks = blocksAPI{n, of}
	options.Networks, options.MemberImages, options.Locator = networksAPI{n}, networksAPI{n}, networksAPI{n}
	options.Loads = loadsAPI{of.Loads, &n.registryGuard}
	if n.online {
		options.Stop = n.stop
	}
	if of == n.primary {
		options.Further = n.secondaryHandler
		if n.pushListener != nil {
			options.OpenPushListener = n.pushListener.Open
		}
	}
	return httpapi.Handler(of.APIBackend(), options)
}

// secondaryHandler returns the API of the named network, or nil for the primary one.
func (n *Node) secondaryHandler(name string) (http.Handler, error) {
	if n.namesPrimary(name) {
		return nil, nil
	}
	s, err := n.networks.get(name)
	return s.handler, err
}
