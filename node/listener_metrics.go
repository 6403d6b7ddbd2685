package node

import (
	"fmt"
	"net"
	"net/http"

	"github.com/dockchains/dockchain/node/internal/listeners"
)

// metricsServer is the listener that serves metrics and nothing else. Whoever reaches it may read them:
// they have figures, and names of registries, endpoints, authors and peers, but none of images, clients
// or keys.
type metricsServer struct {
	listener net.Listener
	handler  http.Handler
}

// openMetrics opens that listener, if there is to be one.
func (n *Node) openMetrics(metrics http.Handler) error {
	if n.cfg.Metrics == "" {
		return nil
	}
	l, err := net.Listen("tcp", n.cfg.Metrics)
	if err != nil {
		return fmt.Errorf("listening for metrics: %w", err)
	}
	n.onClose(l.Close)
	n.metricsServer = &metricsServer{l, listeners.OnlyMetrics(metrics)}
	return nil
}
