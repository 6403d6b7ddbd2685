package node

import (
	"fmt"
	"net"
	"net/http"
)

// metricsServer is the listener that serves metrics and nothing else. Whoever reaches it may read them:
// they have figures, and names of registries, endpoints, authors and peers, but none of images, clients
// or keys.
type metricsServer struct {
	listener net.Listener
	handler  http.Handler
}

// maxConcurrentScrapes bounds the scrapes that are answered at the same time, as each reads through the node.
const maxConcurrentScrapes = 4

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
	n.metricsServer = &metricsServer{l, onlyMetrics(metrics)}
	return nil
}

func onlyMetrics(metrics http.Handler) http.Handler {
	turns := make(chan struct{}, maxConcurrentScrapes)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		select {
		case turns <- struct{}{}:
			defer func() { <-turns }()
			metrics.ServeHTTP(w, r)
		default:
			http.Error(w, "too many scrapes at once", http.StatusServiceUnavailable)
		}
	})
	return mux
}
