package main

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// Following a journal survives a node restart, but reports other errors.
func TestFollowsAfterRestart(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("", "f") // short: a socket lies in it
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	socket := filepath.Join(dir, "api.sock")
	start := func() {
		l, err := net.Listen("unix", socket)
		if err != nil {
			t.Error(err)
			return
		}
		srv := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"version":"1"}`) })}
		go srv.Serve(l)
		t.Cleanup(func() { srv.Close() })
	}
	c := api.NewSocketClient(socket)
	defer c.Close()
	var once sync.Once
	g := &global{ui: newUI(io.Discard, onWrite(func() { once.Do(start) }))} // the node returns once it was missed
	for _, restart := range []string{"noticed", "too quick to be noticed"} {
		asked := 0
		err = g.retryAfterRestart(t.Context(), c, func() error {
			if asked++; asked == 1 {
				return io.EOF
			}
			return nil
		})
		if err != nil || asked != 2 {
			t.Errorf("a restart that is %s: asked %d times: %v", restart, asked, err)
		}
	}
	for _, lasting := range []error{errors.New("refused"), io.EOF} {
		if err := g.retryAfterRestart(t.Context(), c, func() error { return lasting }); !errors.Is(err, lasting) {
			t.Errorf("a node that answers: %v", err)
		}
	}
}

type onWrite func()

func (f onWrite) Write(b []byte) (int, error) {
	f()
	return len(b), nil
}
