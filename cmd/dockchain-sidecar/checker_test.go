package main

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// serveCRI returns a socket at which calls fail with the given message, or succeed if it is empty.
func serveCRI(t *testing.T, failure string) string {
	socket := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", socket)
	must(t, err)
	s := &http.Server{Protocols: new(http.Protocols)}
	s.Protocols.SetUnencryptedHTTP2(true)
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Grpc-Status", strconv.Itoa(min(len(failure), 2)))
		w.Header().Set("Grpc-Message", url.PathEscape(failure))
	})
	go s.Serve(l)
	t.Cleanup(func() { s.Close() })
	return socket
}

func TestCheckPull(t *testing.T) {
	t.Parallel()
	for failure, ignored := range map[string]bool{
		"": false,
		"failed to extract layer: no space left on device":                                            false,
		`failed to resolve image: Head "https://127.0.0.1:5000/v2/check": connection refused`:         false,
		`failed to resolve reference: Head "https://dockchain.invalid/v2/check": on 127.0.0.1:53: no`: true,
	} {
		err := criClient(serveCRI(t, failure)).checkPull(t.Context())
		if (err == nil) != (failure == "") || errors.Is(err, errIgnored) != ignored {
			t.Errorf("%q: %v", failure, err)
		}
	}
}

type fakeContainerd struct {
	mu      sync.Mutex
	started time.Time
	err     error
	pulls   int
}

func (f *fakeContainerd) instance() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.started
}

func (f *fakeContainerd) checkPull(context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pulls++
	return f.err
}

func TestChecker(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		containerd := &fakeContainerd{}
		c := &checker{containerd: containerd}
		c.listed.Store(true)
		go c.run(t.Context())
		for _, step := range []struct {
			name      string
			restart   bool
			err, want error
			wait      time.Duration
			maxPulls  int
		}{
			{"works", true, nil, nil, time.Hour, 1},
			{"restarts without config_path", true, errIgnored, errIgnored, 2 * time.Second, 2},
			{"stays so", false, errIgnored, errIgnored, time.Hour, 66},
			{"is corrected", true, nil, nil, 2 * time.Second, 1},
			{"starts slowly", true, io.EOF, nil, 5 * time.Second, 3},
			{"never starts", false, io.EOF, io.EOF, 5 * time.Second, 1},
		} {
			containerd.mu.Lock()
			if containerd.err, containerd.pulls = step.err, 0; step.restart {
				containerd.started = time.Now()
			}
			containerd.mu.Unlock()
			time.Sleep(step.wait)
			synctest.Wait()
			if got := c.result.Load().err; got != step.want || containerd.pulls > step.maxPulls {
				t.Errorf("containerd %s: %v after %d pulls", step.name, got, containerd.pulls)
			}
		}
	})
}
