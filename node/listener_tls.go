package node

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"path/filepath"

	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/listeners"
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
	if err != nil {
		return nil, err
	}
	cert, err := n.cfg.loopbackCertificate()
	if cert == nil {
		return l, err
	}
	return listeners.OptionalTLS(l, *cert), nil
}

// loopbackCertificate returns the registry's self-signed certificate, and writes it to RegistryCA. It returns nil if
// the registry needs none.
func (c Config) loopbackCertificate() (*tls.Certificate, error) {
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
	if n.online && n.primary == nil && n.cfg.Registry != "" {
		n.pushListener = listeners.NewPushListener(n.cfg.Sockets, filepath.Join(n.cfg.Home, "push.key"), n.log)
		n.onClose(n.pushListener.Close)
	}
}

// servedCertificates returns the certificates that the registry and the API serve now, by the name of their setting.
func (n *Node) servedCertificates() map[string]*x509.Certificate {
	if n.primary != nil {
		return n.primary.servedCertificates()
	}
	all := map[string]*x509.Certificate{}
	for setting, guard := range map[string]httpapi.Door{"registry_cert": n.registryGuard, "api_cert": n.apiGuard} {
		if guard.Certificate == nil {
			continue
		}
		if cert, err := guard.Certificate.Current(); err == nil && cert.Leaf != nil {
			all[setting] = cert.Leaf
		}
	}
	return all
}
