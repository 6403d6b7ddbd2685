package node

import (
	"errors"
	"fmt"
	"net"
	"net/http"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/serve/notify"
)

// notify returns c.Notify, with c.Now as its default clock.
func (c Config) notify() notify.Config {
	if c.Notify.Now == nil {
		c.Notify.Now = c.Now
	}
	c.Notify.Sockets = c.Sockets
	return c.Notify
}

func (c Config) validateEvents() error {
	var errs []error
	if (c.EventsCert == "") != (c.EventsKey == "") {
		errs = append(errs, errors.New("events: events-cert and events-key belong together"))
	}
	switch {
	case c.Events == "" && (c.EventsCert != "" || c.EventsTokenFile != ""):
		errs = append(errs, errors.New("events: set an address on which to listen for notifications"))
	case c.Events != "" && !listeners.IsLoopback(c.Events) && (c.EventsCert == "" || c.EventsTokenFile == ""):
		errs = append(errs, fmt.Errorf("events: %s is %w: it needs events-cert, events-key and events-token-file",
			c.Events, ErrExposed))
	}
	if err := c.Notify.Validate(); err != nil {
		errs = append(errs, fmt.Errorf("notifications: %w", err))
	}
	return errors.Join(errs...)
}

// eventsServer receives notifications from other registries.
type eventsServer struct {
	listener net.Listener
	handler  http.Handler
}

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
	l, err := n.listen(n.cfg.Events, door)
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.Handle("/events", n.notify.Handler(token))
	n.events = &eventsServer{l, door.Clients(mux)}
	return nil
}
