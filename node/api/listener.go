package api

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/typed"
)

// Door is what stands between a TCP listener and its handler. The zero Door is for
// loopback: the Host header must name this machine, and no page of another origin
// gets anything. A listener that others reach needs a certificate, and users or a
// token; package node sees to that.
type Door struct {
	// Hosts may be in the Host header beside this machine's own names and those in
	// the certificate. A proxy through which clients come by one of them is believed
	// when it says so (X-Forwarded-Host, X-Forwarded-Proto).
	Hosts []string
	// Certificate is shown to clients; nil is plain HTTP.
	Certificate *Certificate
	// Users may use a registry, and Readers pull from it; where both are nil, that is anybody who
	// gets this far.
	Users, Readers *Users
	// LoaderPassword lets [LoaderUser] pull where there are users. "": nobody has that login.
	LoaderPassword string
	// Private has the API want its token for logs and images too: they belong to a private network.
	Private bool
	// Only tells which clients are answered, by the address that they come from and that of
	// ours which they came to; nil is anybody.
	Only func(client, own netip.Addr) bool
}

// guardClient refuses clients that are not among Only.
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
			refuse(w, fmt.Errorf("%w: with --only-this-machine, this node answers only its own machine, and %s is another one", ErrRefused, from))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Clients guards a handler that programs use without a token, as docker does the
// registry. What comes from a page that is not this listener's own is refused, even
// what only reads: a foreign page could make the node download. Refusals have the form that
// registries give them, which clients show.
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
			refuseClient(w, fmt.Errorf("%w: %w", ErrRefused, err))
			return
		}
		next.ServeHTTP(w, r)
	}), d.isKnownHost, refuseClient), refuseClient)
}

// API guards the JSON API, as GuardTCP.
func (d Door) API(next http.Handler, token string) http.Handler {
	return d.guardClient(guardHost(guardOrigin(guardToken(limitBody(next), token, d.Private)), d.isKnownHost, writeError), writeError)
}

// isKnownHost tells whether a host is one of the names of this listener.
func (d Door) isKnownHost(host string) bool {
	if host == "" {
		return false
	}
	return d.hasHost(host) || d.Certificate != nil && d.Certificate.coversHost(host)
}

// Listen makes a listener speak TLS, if there is a certificate.
func (d Door) Listen(ln net.Listener) net.Listener {
	if d.Certificate == nil {
		return ln
	}
	// Not HTTP/2: its one connection would share the deadlines of long answers.
	return tls.NewListener(ln, &tls.Config{
		MinVersion:     tls.VersionTLS12,
		NextProtos:     []string{"http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return d.Certificate.Current() },
	})
}

// ErrBadCertificate: a certificate and key that cannot be used.
var ErrBadCertificate = errors.New("the certificate cannot be used")

// Certificate is a certificate with its key in two PEM files, which are read again
// when they change: renewing needs no restart.
type Certificate struct {
	certFile, keyFile string

	mu       sync.Mutex
	cert     *tls.Certificate
	modTimes [2]time.Time // when the files were changed that cert is from
}

// LoadCertificate reads both files.
func LoadCertificate(certFile, keyFile string) (*Certificate, error) {
	c := &Certificate{certFile: certFile, keyFile: keyFile}
	_, err := c.Current()
	return c, err
}

// Current is the certificate in the files. While they are being replaced, and do
// not fit each other, it is the one before.
func (c *Certificate) Current() (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	changed, err := modTimes(c.certFile, c.keyFile)
	if err == nil && c.cert != nil && changed == c.modTimes {
		return c.cert, nil
	}
	if err == nil {
		var cert tls.Certificate
		if cert, err = loadPair(c.certFile, c.keyFile); err == nil {
			c.cert, c.modTimes = &cert, changed
			return c.cert, nil
		}
	}
	if c.cert != nil {
		return c.cert, nil
	}
	return nil, fmt.Errorf("%w: %w", ErrBadCertificate, err)
}

func loadPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, certErr := typed.ReadPEM(certFile)
	key, keyErr := typed.ReadPEM(keyFile)
	if err := errors.Join(certErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}

func (c *Certificate) coversHost(host string) bool {
	cert, err := c.Current()
	return err == nil && cert.Leaf != nil && cert.Leaf.VerifyHostname(host) == nil
}

func modTimes(files ...string) (out [2]time.Time, err error) {
	for i, f := range files {
		info, err := os.Stat(f)
		if err != nil {
			return out, err
		}
		out[i] = info.ModTime()
	}
	return out, nil
}

// URL is where browsers of this machine find a listener behind the door.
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
