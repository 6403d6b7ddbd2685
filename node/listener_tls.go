package node

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"

	"github.com/dockchains/dockchain/node/internal/listeners"
)

// validateRegistryCA rejects the settings that conflict with RegistryCA. A request has only one Authorization header,
// so a client cannot log in to both this node and another registry.
func (c Config) validateRegistryCA() error {
	if policy, _ := c.loginPolicy(); c.RegistryCA != "" &&
		(policy != nil || c.RegistryCert != "" || c.RegistryHtpasswd != "" || c.RegistryReaders != "") {
		return errors.New("registry-ca: it cannot be combined with " +
			"registry-cert, registry-htpasswd, registry-readers or logins-for")
	}
	return nil
}

// listenRegistry binds the registry's address. With Config.RegistryCA, it accepts TLS as well as plain HTTP.
func (n *Node) listenRegistry() (net.Listener, error) {
	l, err := n.listenShared(n.cfg.Registry, "")
	if l == nil || n.cfg.RegistryCA == "" {
		return l, err
	}
	cert, err := listeners.LoadOrCreateCertificate(filepath.Join(n.cfg.Home, "registry.key"), n.cfg.RegistryCA)
	if err != nil {
		return nil, fmt.Errorf("writing the certificate for registry-ca: %w", err)
	}
	return listeners.OptionalTLS(l, cert), nil
}
