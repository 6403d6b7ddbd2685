package node

import (
	"crypto/tls"
	"fmt"
	"net"
	"path/filepath"

	"github.com/dockchains/dockchain/node/serve/listeners"
)

// listenRegistry binds the registry's address. With Config.RegistryCA, it accepts TLS as well as plain HTTP.
func (n *Node) listenRegistry() (net.Listener, error) {
	l, err := n.listenShared(n.cfg.Registry, "")
	if err != nil {
		return nil, err
	}
	cert, err := loopbackCertificate(n.cfg)
	if cert == nil {
		return l, err
	}
	return listeners.OptionalTLS(l, *cert), nil
}

// loopbackCertificate returns the registry's self-signed certificate, and writes it to RegistryCA. It returns nil if
// the registry needs none.
func loopbackCertificate(c Config) (*tls.Certificate, error) {
	if c.Registry == "" || c.RegistryCA == "" {
		return nil, nil
	}
	cert, err := listeners.LoadOrCreateCertificate(filepath.Join(c.Home, "registry.key"), c.RegistryCA)
	if err != nil {
		return nil, fmt.Errorf("writing the certificate for registry-ca: %w", err)
	}
	return &cert, nil
}

// openPushListener prepares the listener that redirects pushes over TLS, if the node has a registry.
func (n *Node) openPushListener() {
	if n.online && n.cfg.Registry != "" {
		n.pushListener = listeners.NewPushListener(n.cfg.Sockets, filepath.Join(n.cfg.Home, "push.key"), n.log)
		n.onClose(n.pushListener.Close)
	}
}
