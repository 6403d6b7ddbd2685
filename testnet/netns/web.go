package netns

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// Web is an HTTPS server that impersonates any host, using its own certificate authority. It records all requests, and
// responds with 404 to URLs without a handler.
type Web struct {
	server    *http.Server
	listener  net.Listener
	key       *ecdsa.PrivateKey
	authority *x509.Certificate

	mu       sync.Mutex
	handlers map[string]http.Handler
	expired  map[string]bool
	requests map[string][]string
}

// NewWeb starts a Web server on l, which runs until Close is called.
func NewWeb(l net.Listener) (w *Web, err error) {
	w = &Web{listener: l, handlers: map[string]http.Handler{}, expired: map[string]bool{}, requests: map[string][]string{}}
	if w.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return nil, err
	}
	ca := &x509.Certificate{
		Subject: pkix.Name{CommonName: "lab"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
		NotAfter: time.Now().Add(24 * time.Hour),
	}
	der, err := x509.CreateCertificate(rand.Reader, ca, ca, w.key.Public(), w.key)
	if err != nil {
		return nil, err
	}
	if w.authority, err = x509.ParseCertificate(der); err != nil {
		return nil, err
	}
	w.server = &http.Server{Handler: w, ErrorLog: log.New(io.Discard, "", 0), ReadHeaderTimeout: time.Minute}
	go func() { _ = w.server.Serve(tls.NewListener(l, &tls.Config{GetCertificate: w.getCertificate})) }() // until Close
	return w, nil
}

// Close stops the server.
func (w *Web) Close() error { return w.server.Close() }

func (w *Web) getCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	c := &x509.Certificate{DNSNames: []string{hello.ServerName}, NotAfter: w.authority.NotAfter}
	w.mu.Lock()
	if w.expired[hello.ServerName] {
		c.NotAfter = time.Now().Add(-time.Hour)
	}
	w.mu.Unlock()
	der, err := x509.CreateCertificate(rand.Reader, c, w.authority, w.key.Public(), w.key)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: w.key}, err
}

// Files returns a PEM certificate and key for host, for use by another server.
func (w *Web) Files(host string) (cert, key []byte, err error) {
	c, err := w.getCertificate(&tls.ClientHelloInfo{ServerName: host})
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(w.key)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}

// Authority returns the PEM certificate of the CA that clients must trust.
func (w *Web) Authority() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: w.authority.Raw})
}

// Roots returns a certificate pool with the server's CA.
func (w *Web) Roots() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(w.authority)
	return pool
}

// Trusting returns a TLS client config that trusts the server's CA.
func (w *Web) Trusting() *tls.Config { return &tls.Config{RootCAs: w.Roots()} }

// Dial connects to the server, ignoring the requested address. It is for clients in the listener's network namespace.
func (w *Web) Dial(ctx context.Context, network, _ string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, w.listener.Addr().String())
}

// Handle registers h for an address of the form HOST/PATH. A bare HOST matches the host's other paths, and "" matches
// all other hosts. A nil h removes the handler.
func (w *Web) Handle(address string, h http.Handler) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.handlers[address] = h
}

// Put serves a text at HOST/PATH.
func (w *Web) Put(address, text string) {
	w.Handle(address, http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(out, text) }))
}

// Commit serves text as a file of the GitHub repository OWNER/NAME, at its raw.githubusercontent.com URL.
func (w *Web) Commit(repository, file, text string) {
	w.Put("raw.githubusercontent.com/"+repository+"/HEAD/"+file, text)
}

// Expire makes the server present an expired certificate for host.
func (w *Web) Expire(host string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.expired[host] = true
}

// Asked returns the requests that host has received, such as "GET /v2/". An empty host selects all hosts.
func (w *Web) Asked(host string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.requests[host])
}

// ServeHTTP implements http.Handler.
func (w *Web) ServeHTTP(out http.ResponseWriter, req *http.Request) {
	host, h := strings.TrimSuffix(req.Host, ":443"), http.NotFoundHandler()
	w.mu.Lock()
	for _, of := range []string{host, ""} {
		w.requests[of] = append(w.requests[of], req.Method+" "+req.URL.Path)
	}
	for _, address := range []string{"", host, host + req.URL.Path} {
		if w.handlers[address] != nil {
			h = w.handlers[address]
		}
	}
	w.mu.Unlock()
	h.ServeHTTP(out, req)
}
