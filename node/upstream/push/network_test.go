package push

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"
)

// serveInMemory serves handler over TLS, and returns a transport that reaches it under every host name.
func serveInMemory(t *testing.T, handler http.Handler, http2 bool) *http.Transport {
	public, private, _ := ed25519.GenerateKey(nil) // much faster than the RSA key of httptest
	template := &x509.Certificate{DNSNames: []string{"example.com"}, NotAfter: time.Now().AddDate(1, 0, 0)}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	listener := &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
	server := &httptest.Server{
		Listener:    listener,
		EnableHTTP2: http2,
		Config:      &http.Server{Handler: handler, ErrorLog: log.New(io.Discard, "", 0)},
		TLS: &tls.Config{
			Certificates:     []tls.Certificate{{Certificate: [][]byte{cert}, PrivateKey: private}},
			CurvePreferences: []tls.CurveID{tls.X25519},
		},
	}
	server.StartTLS()
	t.Cleanup(server.Close)
	transport := server.Client().Transport.(*http.Transport)
	transport.TLSClientConfig.ServerName = "example.com"
	transport.TLSClientConfig.CurvePreferences = server.TLS.CurvePreferences
	transport.MaxIdleConnsPerHost = 2 * parallelBlobs
	transport.DialContext = listener.dial
	return transport
}

type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

// dial relays between two pipes. With a single one, both ends would block if they wrote at once, as when TLS closes.
func (l *pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	client, near := net.Pipe()
	server, far := net.Pipe()
	select {
	case l.conns <- server:
	case <-l.closed:
		return nil, net.ErrClosed
	}
	relay := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	go relay(near, far)
	go relay(far, near)
	return client, nil
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{} }
