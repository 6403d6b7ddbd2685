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

// Stop adds the route by which root or the node's user stops the node. stop starts the shutdown without waiting.
func (m *Mux) Stop(stop func()) {
	var waiters exitWaiters
	handleRaw(m.routes, api.RouteStop, func(w http.ResponseWriter, r *http.Request, _ api.None) {
		if err := authorizeKeyAccess(r.Context()); err != nil {
			writeError(w, api.ErrNotYourNode)
			return
		}
		c, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			writeError(w, fmt.Errorf("%w: this works only over the node's socket", api.ErrBadRequest))
			return
		}
		waiters.add(c)
		if err = c.SetDeadline(time.Time{}); err == nil {
			_, err = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n")
		}
		if err != nil {
			m.log.Debug("the client that requested the stop has disconnected", "err", err)
		}
		stop()
	})
}
