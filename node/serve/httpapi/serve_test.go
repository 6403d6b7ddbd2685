package httpapi

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestListenSocket(t *testing.T) {
	t.Parallel()
	long := filepath.Join(t.TempDir(), strings.Repeat("long/", 30))
	if err := os.MkdirAll(long, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{t.TempDir(), long} {
		path := filepath.Join(dir, "api.sock")
		h := GuardSocket(new(fake).mux())
		ln, err := ListenSocket(path)
		if err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("mode %v, err %v", info.Mode(), err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- Serve(ctx, ln, h) }()
		c := api.NewSocketClient(path)
		if v, err := c.Version(t.Context()); err != nil || v != "v1.2.3" {
			t.Errorf("got %q, %v", v, err)
		}
		_ = c.Close()
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the socket is still there: %v", err)
		}
	}
}

func TestListenSocketKeepsFiles(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "api.sock")
	if err := os.WriteFile(path, []byte("precious"), 0o600); err != nil {
		t.Fatal(err)
	}
	if ln, err := ListenSocket(path); err == nil {
		_ = ln.Close()
		t.Error("listened over a file")
	}
	if b, err := os.ReadFile(path); err != nil || string(b) != "precious" {
		t.Errorf("the file is %q, %v", b, err)
	}
}

// Shutdown cancels the contexts of streams, and lets them send their final error.
func TestServeEndsStreams(t *testing.T) {
	t.Parallel()
	began := make(chan bool)
	b := &fake{fetch: func(ctx context.Context, _ api.FetchRequest, _ func(api.Progress)) (api.Fetched, error) {
		close(began)
		<-ctx.Done()
		return api.Fetched{}, ctx.Err()
	}}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- Serve(ctx, ln, b.mux()) }()
	go func() { <-began; cancel() }()
	_, err = api.NewTCPClient(ln.Addr().String(), "").Fetch(t.Context(), api.FetchRequest{}, nil)
	if !errors.Is(err, api.ErrBroken) {
		t.Errorf("the client saw %v", err)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestServeReportsListenerError(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = ln.Close()
	if err := Serve(t.Context(), ln, http.NotFoundHandler()); err == nil {
		t.Error("no error")
	}
}

func TestReadyz(t *testing.T) {
	t.Parallel()
	ok := func(context.Context) error { return nil }
	bad := func(context.Context) error { return errors.New("none yet") }
	for name, tt := range map[string]struct {
		checks []Check
		status int
		body   string
	}{
		"none":    {nil, 200, "ready\n"},
		"warning": {[]Check{{"store", false, ok}, {"peers", true, bad}}, 200, "store: ok\npeers: warning: none yet\nready\n"},
		"bad":     {[]Check{{"store", false, bad}}, 503, "store: none yet\nnot ready\n"},
	} {
		w := httptest.NewRecorder()
		m := new(fake).mux()
		m.Monitoring(tt.checks, http.NotFoundHandler())
		m.ServeHTTP(w, httptest.NewRequest("GET", "/readyz?verbose", nil))
		body, _ := io.ReadAll(w.Result().Body)
		if w.Code != tt.status || string(body) != tt.body {
			t.Errorf("%s: status %d, body %q", name, w.Code, body)
		}
	}
}

// Only the directory's group gains access. A live socket is left alone, and a stale one is replaced.
func TestListenGroupSocket(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "group.sock")
	left, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	left.SetUnlinkOnClose(false)
	if _, err := ListenGroupSocket(path); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("took a socket that is served: %v", err)
	}
	if err := left.Close(); err != nil {
		t.Fatal(err)
	}
	ln, err := ListenGroupSocket(path)
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o660 {
		t.Errorf("mode %v, err %v", info.Mode(), err)
	}
	if err := ln.Close(); err != nil {
		t.Error(err)
	}
	if _, err := ListenGroupSocket(filepath.Join(t.TempDir(), "none", "x.sock")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without a directory: %v", err)
	}
}
