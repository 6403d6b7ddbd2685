package node

import (
	"fmt"
	"net"
	"net/http"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/serve/listeners"
)

// metricsServer serves only metrics, without authentication. They name registries, endpoints, authors and peers, but
// no images, clients or keys.
type metricsServer struct {
	listener net.Listener
	handler  http.Handler
}

// openMetrics binds the metrics listener, if one is configured.
func (n *Node) openMetrics(metrics http.Handler) error {
	if n.cfg.Metrics == "" {
		return nil
	}
	l, err := sockets.OrSystem(n.cfg.Sockets).Listen(net.ListenConfig{}, "tcp", n.cfg.Metrics)
	if err != nil {
		return fmt.Errorf("listening for metrics: %w", err)
	}
	n.onClose(l.Close)
	n.metricsServer = &metricsServer{l, listeners.OnlyMetrics(metrics)}
	return nil
}
