package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"

	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/serve/ports"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// ErrExposed means that a listener which other machines can reach lacks TLS or authentication. The node does not
// start.
var ErrExposed = errors.New("reachable from other machines")

// listenerConfig holds the settings of one listener, and the names of their options.
type listenerConfig struct {
	name, addr            string
	cert, key             string
	certOption, keyOption string
	users, usersOption    string
	requiresUsers         bool
}

func (c Config) listeners() []listenerConfig {
	registry := func(name, addr string) listenerConfig {
		return listenerConfig{
			name:          name,
			addr:          addr,
			cert:          c.RegistryCert,
			key:           c.RegistryKey,
			certOption:    "registry-cert",
			keyOption:     "registry-key",
			users:         cmp.Or(c.RegistryHtpasswd, c.RegistryReaders),
			usersOption:   "registry-htpasswd",
			requiresUsers: true,
		}
	}
	return []listenerConfig{
		registry("registry", c.Registry), registry("mirror", c.Mirror),
		{name: "api", addr: c.API, cert: c.APICert, key: c.APIKey, certOption: "api-cert", keyOption: "api-key"},
	}
}

// validateListeners requires TLS and credentials on listeners that other machines can reach.
func (c Config) validateListeners() (errs []error) {
	for _, d := range c.listeners() {
		if d.addr == "" {
			continue
		}
		if (d.cert == "") != (d.key == "") {
			errs = append(errs, fmt.Errorf("%s: %s and %s belong together", d.name, d.certOption, d.keyOption))
		}
		if _, _, err := net.SplitHostPort(d.addr); err != nil || listeners.IsLoopback(d.addr) || c.OnlyThisMachine {
			continue // Validate reports a malformed address
		}
		if d.requiresUsers && d.cert == "" && d.key == "" && len(c.Serve) > 0 {
			continue // others may only read what is public
		}
		if d.cert == "" && d.key == "" {
			errs = append(errs, fmt.Errorf("%s: %s is %w: it needs %s and %s",
				d.name, d.addr, ErrExposed, d.certOption, d.keyOption))
		}
		if d.requiresUsers && d.users == "" {
			errs = append(errs, fmt.Errorf("%s: %s is %w: it needs %s, which says who may use it",
				d.name, d.addr, ErrExposed, d.usersOption))
		}
	}
	return append(errs, c.validateRegistryCA())
}

// ForContainer widens a loopback address to all interfaces if the node runs in a container and c.OnlyThisMachine is
// set, so that the container's published ports work. listeners.IsThisMachine then keeps other machines out. Otherwise
// it returns addr unchanged.
func (c Config) ForContainer(addr string) string {
	if !c.OnlyThisMachine || !listeners.IsLoopback(addr) || !listeners.InContainer() {
		return addr
	}
	_, port, err := net.SplitHostPort(addr)
	if err != nil {
		return addr
	}
	return net.JoinHostPort("0.0.0.0", port)
}

// LoginPolicy returns the rules for which clients may use this node's credentials for upstream registries. It returns
// nil if every client may.
func (c Config) LoginPolicy() (*listeners.LoginPolicy, error) {
	return listeners.ParseLoginPolicy(c.LoginsFor, c.RegistryHtpasswd != "" || c.RegistryReaders != "")
}

// ClientRole returns the highest role among the registry's clients.
func (c Config) ClientRole() access.Role {
	if policy, _ := c.LoginPolicy(); policy != nil && policy.DeniesAll() { // validated
		return access.User
	}
	return access.Local
}

// validateRegistryCA rejects the settings that conflict with RegistryCA. A request has only one Authorization header,
// so a client cannot log in to both this node and another registry.
func (c Config) validateRegistryCA() error {
	if policy, _ := c.LoginPolicy(); c.RegistryCA != "" &&
		(policy != nil || c.RegistryCert != "" || c.RegistryHtpasswd != "" || c.RegistryReaders != "") {
		return errors.New("registry-ca: it cannot be combined with " +
			"registry-cert, registry-htpasswd, registry-readers or logins-for")
	}
	return nil
}

// WithServed returns c with a default Mirror address if Serve is set, because remote clients need the mirror.
func (c Config) WithServed() Config {
	if len(c.Serve) > 0 && c.Mirror == "" {
		c.Mirror = ports.ServedMirror
	}
	return c
}

func (c Config) validateServed() error {
	if len(c.Serve) > 0 && c.OnlyThisMachine {
		return errors.New("serve: it opens the registry to other machines, and only-this-machine closes it to them; " +
			"use one of the two")
	}
	_, err := listeners.ParseRanges(c.Serve, c.ServePublic)
	return err
}

// ServedAddr is [listeners.ServedAddr] for the registry or mirror at addr. where is "" unless Serve is set.
func (c Config) ServedAddr(addr string) (where string, keeps bool) {
	if len(c.Serve) == 0 {
		return "", false
	}
	return listeners.ServedAddr(addr, c.RegistryCert != "")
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

// NamesRegistry reports whether host, with or without a port, names the node's registry. bound is the address on which
// the registry listens, or "" if it does not.
func (c Config) NamesRegistry(host, bound string) bool {
	addr := cmp.Or(bound, c.Registry)
	if addr == "" {
		return false
	}
	if host == addr || host == c.Registry || slices.Contains(c.RegistryHosts, (&url.URL{Host: host}).Hostname()) {
		return true
	}
	_, port, err := net.SplitHostPort(addr)
	_, asked, askedErr := net.SplitHostPort(host)
	return err == nil && askedErr == nil && port == asked && listeners.IsLoopback(host)
}
