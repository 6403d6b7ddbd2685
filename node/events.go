package node

import (
	"net"
	"net/http"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/serve/httpapi"
)

// openEvents binds the listener for registry notifications, if one is configured.
func (n *Node) openEvents() error {
	if n.cfg.Events == "" {
		return nil
	}
	token := n.token
	if n.cfg.EventsTokenFile != "" {
		var err error
		if token, err = typed.ReadToken(n.cfg.EventsTokenFile); err != nil {
			return err
		}
	}
	host, _, err := net.SplitHostPort(n.cfg.Events)
	if err != nil {
		return err
	}
	door := httpapi.Door{Hosts: []string{host}}
	if door.Certificate, err = n.certificate(n.cfg.EventsCert, n.cfg.EventsKey); err != nil {
		return err
	}
	if n.eventsListener, err = n.listen(n.cfg.Events, door); err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.Handle("/events", n.primary.Notify.Handler(token))
	n.events = door.Clients(mux)
	return nil
}
