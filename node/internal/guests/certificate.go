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
)

// certificates has that of the door.
type certificates interface {
	run(ctx context.Context)
	// current is the one that guests are shown, or why there is none.
	current() (*tls.Certificate, error)
	forHello(*tls.ClientHelloInfo) (*tls.Certificate, error)
}

func (d *Door) newCertificates() certificates {
	switch {
	case d.isPlain:
		return nil
	case d.Certificate != nil:
		return fromFiles(d.Certificate)
	}
	a := &fromAuthority{door: d, trouble: errors.New("there is no certificate yet; the node is asking for one")}
	a.alive, a.end = context.WithCancel(context.Background())
	a.manager = &autocert.Manager{
		Prompt: autocert.AcceptTOS, Cache: autocert.DirCache(d.Dir), HostPolicy: autocert.HostWhitelist(d.host),
		Client: &acme.Client{DirectoryURL: cmp.Or(d.ACME, autocert.DefaultACMEDirectory), UserAgent: "dockchain", HTTPClient: &http.Client{Transport: a}},
	}
	return a
}

func (d *Door) secured(ln net.Listener) net.Listener {
	if d.tls == nil {
		return ln
	}
	return tls.NewListener(ln, &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1", acme.ALPNProto}, GetCertificate: d.tls.forHello})
}

type fromFiles func() (*tls.Certificate, error)

func (fromFiles) run(context.Context)                                       {}
func (f fromFiles) current() (*tls.Certificate, error)                      { return f() }
func (f fromFiles) forHello(*tls.ClientHelloInfo) (*tls.Certificate, error) { return f() }

// fromAuthority gets a certificate by ACME with TLS-ALPN-01 (RFC 8555, 8737), and renews it. Only run orders one: if
// handshakes did, strangers could use up the few failures that an authority allows in an hour.
type fromAuthority struct {
	door    *Door
	manager *autocert.Manager
	alive   context.Context //nolint:containedctx // the manager's timers cannot be stopped; their requests can
	end     context.CancelFunc

	mu              sync.Mutex
	trouble         error  // nil: there is a certificate
	order, finalize string // the URLs of the last order
}

func (a *fromAuthority) run(ctx context.Context) {
	defer a.end()
	defer context.AfterFunc(ctx, a.end)()
	for pause := 70 * time.Second; ; pause = min(3*pause, time.Hour) { // the manager remembers a failure for a minute
		_, err := a.get()
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			err = fmt.Errorf("there is no certificate yet: %.300v; check that DNS leads %s to this machine, and that port 443 is open to the internet. The node tries again", err, a.door.host)
			a.door.log.Warn("cannot get a certificate for guests", "err", err)
		}
		a.mu.Lock()
		a.trouble = err
		a.mu.Unlock()
		if err == nil {
			pause = time.Duration(1<<63 - 1) // the manager renews it
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

// get asks as a client of today would, so that there is one certificate for all.
func (a *fromAuthority) get() (*tls.Certificate, error) {
	return a.manager.GetCertificate(&tls.ClientHelloInfo{ServerName: a.door.host, CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256}})
}

func (a *fromAuthority) current() (*tls.Certificate, error) {
	a.mu.Lock()
	err := a.trouble
	a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	return a.get()
}

func (a *fromAuthority) forHello(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if slices.Equal(hello.SupportedProtos, []string{acme.ALPNProto}) {
		return a.manager.GetCertificate(hello)
	}
	return a.current()
}

// RoundTrip implements http.RoundTripper, until the node ends.
func (a *fromAuthority) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancel(a.alive)
	context.AfterFunc(req.Context(), cancel)
	res, err := http.DefaultTransport.RoundTrip(req.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	return res, a.nameOrder(res)
}

// nameOrder repeats the URL of an order in later answers about it. The library needs it to wait for a certificate that
// is not issued at once, and RFC 8555 does not ask authorities to send it again.
func (a *fromAuthority) nameOrder(res *http.Response) error {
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
		a.finalize, a.order = order.Finalize, at
	} else if order.Finalize == a.finalize {
		res.Header.Set("Location", a.order)
	}
	return nil
}
