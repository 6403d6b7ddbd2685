package listeners

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api/pushredirect"
)

func newPushListener(t *testing.T, keyFile string) *PushListener {
	l := NewPushListener(nil, keyFile, slog.New(slog.DiscardHandler))
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func mustOpen(t *testing.T, l *PushListener) []byte {
	t.Helper()
	ca, err := l.Open()
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

// handshake connects to l as a client that has only ca, and returns the server's certificate.
func handshake(t *testing.T, l *PushListener, ca []byte) *x509.Certificate {
	t.Helper()
	go func() {
		if c, err := l.Accept(); err == nil {
			_, _ = c.Read(make([]byte, 1))
			_ = c.Close()
		}
	}()
	addr, err := pushredirect.ListenerAddr(ca)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	c, err := tls.Dial("tcp", addr, &tls.Config{RootCAs: roots})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	return c.ConnectionState().PeerCertificates[0]
}

func TestPushListenerIsOffUntilOpened(t *testing.T) {
	t.Parallel()
	keyFile := filepath.Join(t.TempDir(), "push.key")
	l := newPushListener(t, keyFile)
	if _, err := os.Stat(keyFile); err == nil || l.Addr().(*net.TCPAddr).Port != 0 {
		t.Errorf("it has a key, or listens at %s", l.Addr())
	}
	go l.Close()
	if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept = %v, want %v", err, net.ErrClosed)
	}
}

func TestPushListenerSurvivesRestart(t *testing.T) {
	t.Parallel()
	keyFile := filepath.Join(t.TempDir(), "push.key")
	first := newPushListener(t, keyFile)
	ca := mustOpen(t, first)
	if bytes.Contains(ca, []byte("PRIVATE KEY")) {
		t.Error("Open returns the key")
	}
	_ = first.Close()
	second := newPushListener(t, keyFile)
	cert := handshake(t, second, ca)
	if !bytes.Equal(mustOpen(t, second), ca) {
		t.Error("a second Open returns another certificate")
	}
	if cert.IsCA || cert.VerifyHostname("localhost") == nil || cert.VerifyHostname("127.0.0.1") == nil {
		t.Error("the certificate can stand for a registry")
	}
}

func TestPushListenerReplacesUnusableKey(t *testing.T) {
	t.Parallel()
	taken, damaged := filepath.Join(t.TempDir(), "push.key"), filepath.Join(t.TempDir(), "push.key")
	mustOpen(t, newPushListener(t, taken))
	if err := os.WriteFile(damaged, []byte("-----BEGIN"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, keyFile := range []string{taken, damaged} {
		l := newPushListener(t, keyFile)
		handshake(t, l, mustOpen(t, l))
	}
}
