package guests

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/crypto/acme"
	"golang.org/x/crypto/acme/autocert"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/internal/sockets"
)

// certSource provides the guest server's TLS certificate.
type certSource interface {
	run(ctx context.Context)
	// current returns the certificate in use, or an error that explains why there is none.
	current() (*tls.Certificate, error)
	getCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error)
}

func (d *Server) newCertSource() certSource {
	switch {
	case d.plainHTTP:
		return nil
	case d.Certificate != nil:
		return fileCerts(d.Certificate)
	}
	a := &acmeCerts{server: d, lastErr: errors.New("there is no certificate yet; the node is asking for one")}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	a.manager = &autocert.Manager{
		Prompt:     autocert.AcceptTOS,
		Cache:      checkedCache{autocert.DirCache(d.Dir)},
		HostPolicy: autocert.HostWhitelist(d.host),
		Client:     &acme.Client{DirectoryURL: cmp.Or(d.ACME, autocert.DefaultACMEDirectory), UserAgent: "dockchain", HTTPClient: &http.Client{Transport: a}},
	}
	return a
}

func (d *Server) wrapTLS(ln net.Listener) net.Listener {
	if d.tls == nil {
		return ln
	}
	return tls.NewListener(ln, &tls.Config{
		MinVersion:     tls.VersionTLS12,
		NextProtos:     []string{"http/1.1", acme.ALPNProto},
		GetCertificate: d.tls.getCertificate,
	})
}

type fileCerts func() (*tls.Certificate, error)

func (fileCerts) run(context.Context)                                             {}
func (f fileCerts) current() (*tls.Certificate, error)                            { return f() }
func (f fileCerts) getCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) { return f() }

// acmeCerts obtains and renews a certificate by ACME with TLS-ALPN-01 (RFC 8555, 8737). Only run places orders. If
// handshakes did, anyone could exhaust the CA's hourly limit of failed validations.
type acmeCerts struct {
	server  *Server
	manager *autocert.Manager
	ctx     context.Context //nolint:containedctx // the manager's timers cannot be stopped; their requests can
	cancel  context.CancelFunc

	mu                    sync.Mutex
	lastErr               error  // why there is no certificate; nil if there is one
	orderURL, finalizeURL string // URLs of the last ACME certificate order
}

func (a *acmeCerts) run(ctx context.Context) {
	defer a.cancel()
	defer context.AfterFunc(ctx, a.cancel)()
	for pause := 70 * time.Second; ; pause = min(3*pause, time.Hour) { // the manager remembers a failure for a minute
		_, err := a.get()
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			err = fmt.Errorf("there is no certificate yet: %.300v; check that %s resolves to this machine, "+
				"and that port 443 is open to the internet. The node tries again", err, a.server.host)
			a.server.log.Warn("cannot get a certificate for guests", "err", err)
		}
		a.mu.Lock()
		a.lastErr = err
		a.mu.Unlock()
		if err == nil {
			pause = time.Duration(1<<63 - 1) // the manager renews it
		}
		if !retry.Sleep(ctx, pause) {
			return
		}
	}
}

// get requests the certificate as a modern, ECDSA-capable client would, so that all clients share one certificate.
func (a *acmeCerts) get() (*tls.Certificate, error) {
	return a.manager.GetCertificate(&tls.ClientHelloInfo{ServerName: a.server.host, CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256}})
}

func (a *acmeCerts) current() (*tls.Certificate, error) {
	a.mu.Lock()
	err := a.lastErr
	a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	return a.get()
}

func (a *acmeCerts) getCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if slices.Equal(hello.SupportedProtos, []string{acme.ALPNProto}) {
		return a.manager.GetCertificate(hello)
	}
	return a.current()
}

// RoundTrip implements http.RoundTripper for the ACME client. It cancels requests when the node stops.
func (a *acmeCerts) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancel(a.ctx)
	context.AfterFunc(req.Context(), cancel)
	res, err := sockets.DefaultTransport(a.server.Sockets).RoundTrip(req.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	return res, a.addOrderLocation(res)
}

// addOrderLocation adds an order's URL as the Location header to later responses about that order. Package acme needs
// it to poll for a delayed certificate, but RFC 8555 does not require CAs to repeat it.
func (a *acmeCerts) addOrderLocation(res *http.Response) error {
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, 1<<20))
	res.Body = io.NopCloser(bytes.NewReader(body))
	var order struct{ Finalize string }
	if err != nil || json.Unmarshal(body, &order) != nil || order.Finalize == "" {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if at := res.Header.Get("Location"); at != "" {
		a.finalizeURL, a.orderURL = order.Finalize, at
	} else if order.Finalize == a.finalizeURL {
		res.Header.Set("Location", a.orderURL)
	}
	return nil
}
