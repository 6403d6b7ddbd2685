package upstream

import (
	"errors"
	"net/http"

	"github.com/dockchains/dockchain/node/upstream/response"
)

// forwardedHeader marks a node's requests to the mirrors in its machine's hosts.toml.
const forwardedHeader = "Dockchain-Forwarded"

// RejectLoops wraps the handler of the node's own registry. A machine's hosts.toml may name this node under any
// address, or a load balancer for several such nodes. So the handler rejects requests that a node has already
// forwarded to a mirror, if c might forward them again.
func (c *Client) RejectLoops(registry http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(forwardedHeader) != "" && c.mayForward(r.URL.Query().Get("ns")) {
			http.Error(w, "a node that uses hosts.toml is not a mirror for such nodes", http.StatusLoopDetected)
			return
		}
		registry.ServeHTTP(w, r)
	})
}

func (c *Client) mayForward(registry string) bool {
	r, _ := c.routeOf(Ref{Host: registry}) // without a route, nothing is forwarded
	return c.cfg.MachineDir != "" || len(r.mirrors) > 0 || r.server.ns != ""
}

// isLoop reports whether err is a response from [Client.RejectLoops].
func isLoop(err error) bool {
	status, ok := errors.AsType[*response.Error](err)
	return ok && status.Status == http.StatusLoopDetected
}
