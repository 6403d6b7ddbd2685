package node

import (
	"net/http"

	"github.com/dockchains/dockchain/node/api/podcheck"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

// withPod adds to the registry's handler what a node in a pod serves.
func (n *Node) withPod(registry http.Handler) http.Handler {
	dir := n.cfg.Upstream.MachineDir
	if dir == "" {
		return registry
	}
	joined := func() bool { return n.primary.Site.Status().Members > 0 }
	return podcheck.Handler(dir, joined, machine.Dir(dir).RefuseUnknown(registry))
}
