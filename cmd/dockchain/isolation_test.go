package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// executeIn runs a command line with env as its whole environment.
func executeIn(ctx context.Context, env map[string]string, args ...string) (code int, stdout, stderr string) {
	var out, err strings.Builder
	code = execute(ctx, args, newUI(&out, &err), lookupIn(env))
	return code, out.String(), err.String()
}

func lookupIn(env map[string]string) func(string) (string, bool) {
	return func(key string) (string, bool) {
		v, ok := env[key]
		return v, ok
	}
}

// startIsolatedNode runs a node that uses neither Docker nor any address beyond loopback. The node
// runs until stop is called or the test ends.
func startIsolatedNode(t *testing.T, home string, flags ...string) (stop func()) {
	t.Helper()
	ready := filepath.Join(t.TempDir(), "ready.json")
	args := append([]string{"run", "--home", home, "--ready-file", ready}, strings.Fields(`
		--registry=127.0.0.1:0 --api=127.0.0.1:0 --peer=/ip4/127.0.0.1/tcp/0 --bittorrent= --work=-1
		--mdns=false --port-mapping=false --find-peers=false --mainline-dht=false --local-discovery=false
		--check-names=false --news=off --loader=false --log-level=error`)...)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if code, _, stderr := executeIn(ctx, nil, append(args, flags...)...); code != 0 && code != 130 {
			t.Errorf("run: exit code %d: %s", code, stderr)
		}
	}()
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	for timeout := time.After(patience); ; {
		if _, err := os.Stat(ready); err == nil {
			return stop
		}
		select {
		case <-done:
			t.Fatal("the node stopped before it was ready")
		case <-timeout:
			t.Fatal("the node is not ready")
		case <-time.After(10 * time.Millisecond):
		}
	}
}
