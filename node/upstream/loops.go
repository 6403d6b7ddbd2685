package upstream

import (
	"errors"
	"net/http"

	"github.com/dockchains/dockchain/node/internal/cache/response"
)

// forwardedHeader marks a node's requests to the mirrors in its machine's hosts.toml.
const forwardedHeader = "Dockchain-Forwarded"

// RejectLoops wraps the handler of the node's own registry. A machine's hosts.toml may name this node under any
// address, or a load balancer for several such nodes. So if c uses the machine's mirrors, the handler rejects requests
// that a node has already forwarded to one.
func (c *Client) RejectLoops(registry http.Handler) http.Handler {
	if c.cfg.MachineDir == "" {
		return registry
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(forwardedHeader) != "" {
			http.Error(w, "a node with machine_dir is not a mirror for such nodes", http.StatusLoopDetected)
			return
		}
		registry.ServeHTTP(w, r)
	})
}

// isLoop reports whether err is a response from [Client.RejectLoops].
func isLoop(err error) bool {
	status, ok := errors.AsType[*response.Error](err)
	return ok && status.Status == http.StatusLoopDetected
}
