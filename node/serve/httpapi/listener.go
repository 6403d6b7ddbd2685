package httpapi

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// Door configures TLS and access control for a TCP listener. The zero value suits loopback: the Host header must name
// this machine, and cross-origin requests are rejected. A listener that other machines can reach needs a certificate,
// and users or a token; package node enforces this.
type Door struct {
	// Hosts are allowed in the Host header, in addition to this machine's names and those in the certificate.
	// X-Forwarded-Host and X-Forwarded-Proto are trusted only for these hosts.
	Hosts []string
	// Certificate is the TLS server certificate; nil means plain HTTP.
	Certificate *Certificate
	// Users may push to and pull from the registry; Readers may only pull. If both are nil, no login is required.
	Users, Readers *Users
	// LoaderPassword is the password of [api.LoaderUser]. If it is empty, that login is disabled.
	LoaderPassword string
	// Private requires the API token even for reading logs and images, which otherwise need none. Set it for a private
	// network.
	Private bool
	// Only reports whether to serve a connection, given its remote and local addresses. If nil, all are served.
	Only func(client, own netip.Addr) bool
}

// guardClient rejects clients for which d.Only returns false.
func (d Door) guardClient(next http.Handler, refuse rejectFunc) http.Handler {
	if d.Only == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		client, err := netip.ParseAddrPort(r.RemoteAddr)
		var own netip.AddrPort
		if at, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr); ok && err == nil {
			own, err = netip.ParseAddrPort(at.String())
		}
		if from := client.Addr().Unmap().WithZone(""); err != nil || !d.Only(from, own.Addr().Unmap().WithZone("")) {
			refuse(w, fmt.Errorf("%w: with --only-this-machine, this node answers only its own machine, and %s is another one", api.ErrRefused, from))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Clients wraps a registry handler with address, Host, Origin and login checks. Even read-only cross-origin requests
// are rejected, because they could make the node download images. Rejections use the registry error format, so that
// clients display them.
func (d Door) Clients(next http.Handler) http.Handler {
	cross := http.NewCrossOriginProtection()
	next = d.guardUsers(next)
	return d.guardClient(guardHost(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r = d.applyForwarded(r)
		err := cross.Check(r)
		if err == nil && isCrossOrigin(r) {
			err = fmt.Errorf("cross-origin request")
		}
		if err != nil {
			refuseRegistryClient(w, fmt.Errorf("%w: %w", api.ErrRefused, err))
			return
		}
		next.ServeHTTP(w, r)
	}), d.isKnownHost, refuseRegistryClient), refuseRegistryClient)
}

// API wraps the JSON API with the access checks for a TCP listener. A loopback connection is not authentication,
// because web pages and other users can reach loopback too. The checks are:
//
//   - Against DNS rebinding, the Host header must name this machine: localhost, a loopback address, the connection's
//     local address, a name that containers and virtual machines use for their host, or one of d.Hosts.
//   - The request must not be cross-origin (Origin, Sec-Fetch-Site).
//   - The request must carry token, or a web session token, as a bearer token. Exempt are /healthz, /readyz, /metrics,
//     the web page's files, the public logs below /ledger/ and /witness/, and released images below /webseed/.
//
// If token is empty, only the exempt paths are served.
func (d Door) API(next http.Handler, token string) http.Handler {
	return d.guardClient(guardHost(guardOrigin(guardToken(limitBody(next), token, d.Private)), d.isKnownHost, writeError), writeError)
}

// isKnownHost reports whether host is in d.Hosts or covered by the certificate.
func (d Door) isKnownHost(host string) bool {
	if host == "" {
		return false
	}
	return d.hasHost(host) || (d.Certificate != nil && d.Certificate.coversHost(host))
}

// Listen wraps ln in TLS if d has a certificate.
func (d Door) Listen(ln net.Listener) net.Listener {
	if d.Certificate == nil {
		return ln
	}
	// No HTTP/2: requests on one connection would share the deadlines of long responses.
	return tls.NewListener(ln, &tls.Config{
		MinVersion:     tls.VersionTLS12,
		NextProtos:     []string{"http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return d.Certificate.Current() },
	})
}

// URL returns the URL at which a browser on this machine reaches ln.
func (d Door) URL(ln net.Listener) string {
	host, port, err := net.SplitHostPort(ln.Addr().String())
	if err != nil {
		return ""
	}
	if ip, err := netip.ParseAddr(host); err == nil && ip.IsUnspecified() {
		host = "127.0.0.1"
	}
	if d.Certificate == nil {
		return "http://" + net.JoinHostPort(host, port) + "/"
	}
	if cert, err := d.Certificate.Current(); err == nil && cert.Leaf != nil && cert.Leaf.VerifyHostname(host) != nil {
		for _, name := range cert.Leaf.DNSNames {
			if !strings.Contains(name, "*") {
				host = name
				break
			}
		}
	}
	return "https://" + net.JoinHostPort(host, port) + "/"
}
