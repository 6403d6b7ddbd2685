package httpapi

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// exitWaiters keeps the connections of stop requests open. The kernel closes them when the process exits, which is the
// signal that the clients wait for.
type exitWaiters struct {
	mu    sync.Mutex
	conns []net.Conn
}

func (l *exitWaiters) add(c net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.conns = append(l.conns, c)
}

func (s *server) stopRoutes(mux *router) {
	if s.Stop != nil {
		mux.HandleFunc("POST /api/v1/stop", s.stop)
	}
}

// stop shuts the node down, if the caller is root or the node's user.
func (s *server) stop(w http.ResponseWriter, r *http.Request) {
	if err := authorizeKeyAccess(r.Context()); err != nil {
		writeError(w, api.ErrNotYourNode)
		return
	}
	c, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		writeError(w, fmt.Errorf("%w: this works only over the node's socket", api.ErrBadRequest))
		return
	}
	s.exitWaiters.add(c)
	if err = c.SetDeadline(time.Time{}); err == nil {
		_, err = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n")
	}
	if err != nil {
		s.Log.Debug("the client that requested the stop has disconnected", "err", err)
	}
	s.Stop()
}
