package listeners

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"strconv"
	"sync"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/api/pushredirect"
)

// PushListener accepts TLS connections for the redirects of package pushredirect. Few nodes need it, so it has no
// socket until somebody calls Open. From then on, it returns after each restart with the same port and certificate.
//
// It has a port of its own, because clients try TLS first on the registry's port, and would stay with it.
type PushListener struct {
	stack   sockets.Stack
	keyFile string
	ready   chan struct{} // closed by the first Open or by Close

	mu       sync.Mutex
	listener net.Listener // nil until it is open
	public   []byte       // the certificate of listener, as PEM
	isClosed bool
}

// NewPushListener returns a listener that keeps its key and certificate in keyFile, and opens it if that file exists.
// A failure is only logged, because pulls work without the listener.
func NewPushListener(stack sockets.Stack, keyFile string, log *slog.Logger) *PushListener {
	l := &PushListener{stack: sockets.OrSystem(stack), keyFile: keyFile, ready: make(chan struct{})}
	if err := l.reopen(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot listen for pushes over TLS; repeat dockchain setup --strict", "err", err)
	}
	return l
}

// Open starts to listen if necessary, and returns the listener's certificate as PEM. It replaces a saved certificate
// that is damaged, or whose port is taken.
func (l *PushListener) Open() ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isClosed {
		return nil, net.ErrClosed
	}
	if l.listener != nil {
		return l.public, nil
	}
	err := l.reopen()
	if err != nil {
		err = l.create()
	}
	if err != nil {
		return nil, fmt.Errorf("listening for pushes over TLS: %w", err)
	}
	return l.public, nil
}

// create saves a new certificate for a free port, and listens there.
func (l *PushListener) create() error {
	port, err := freePort(l.stack, true, nil)
	if err != nil {
		return err
	}
	pair, err := newCertificate(x509.Certificate{
		Subject:     pkix.Name{CommonName: net.JoinHostPort(pushredirect.ListenerIP, strconv.Itoa(port))},
		IPAddresses: []net.IP{net.ParseIP(pushredirect.ListenerIP)},
	})
	if err != nil {
		return err
	}
	if err := durable.Write(l.keyFile, pair, 0o600); err != nil {
		return err
	}
	return l.reopen()
}

// reopen listens at the address of the saved certificate.
func (l *PushListener) reopen() error {
	pair, err := os.ReadFile(l.keyFile)
	if err != nil {
		return err
	}
	cert, err := tls.X509KeyPair(pair, pair)
	if err != nil {
		return fmt.Errorf("reading %s: %w", l.keyFile, err)
	}
	public := encodeCertificate(cert.Certificate[0])
	addr, err := pushredirect.ListenerAddr(public)
	if err != nil {
		return fmt.Errorf("reading %s: %w", l.keyFile, err)
	}
	raw, err := l.stack.Listen(net.ListenConfig{}, "tcp", addr)
	if err != nil {
		return err
	}
	l.listener = tls.NewListener(raw, &tls.Config{Certificates: []tls.Certificate{cert}})
	l.public = public
	close(l.ready)
	return nil
}

// Accept waits until the listener is open, and returns its next connection.
func (l *PushListener) Accept() (net.Conn, error) {
	<-l.ready // listener no longer changes
	if l.listener == nil {
		return nil, net.ErrClosed
	}
	return l.listener.Accept()
}

// Close implements net.Listener.
func (l *PushListener) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isClosed {
		return nil
	}
	l.isClosed = true
	if l.listener != nil {
		return l.listener.Close()
	}
	close(l.ready)
	return nil
}

// Addr returns the listener's address, whose port is 0 until it is open.
func (l *PushListener) Addr() net.Addr {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.listener == nil {
		return &net.TCPAddr{IP: net.ParseIP(pushredirect.ListenerIP)}
	}
	return l.listener.Addr()
}
