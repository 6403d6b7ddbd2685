package node_test

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Journal entries reach the configured endpoint, and the node's status and metrics report it.
func TestJournalIsForwarded(t *testing.T) {
	t.Parallel()
	var told, down atomic.Bool
	down.Store(true)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		if down.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		if strings.Contains(string(b), `"subject":"web"`) && r.Header.Get("Signature") != "" {
			told.Store(true)
		}
	}))
	defer srv.Close()
	cfg := node.Loopback(t.TempDir())
	cfg.WorkBits = -1
	cfg.JournalEndpoints = []forward.Endpoint{{Name: "siem", URL: srv.URL, Backoff: time.Millisecond}}
	n, err := node.New(cfg, slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	defer func() {
		cancel()
		<-ended
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}()
	if err := n.Primary().Journal.Append(t.Context(), []runs.Event{{At: time.Now(), Kind: runs.Container, Action: runs.Start, Name: "web"}}); err != nil {
		t.Fatal(err)
	}
	get := func(path string) string {
		w := httptest.NewRecorder()
		n.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		return w.Body.String()
	}
	await := func(path, want string) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); !strings.Contains(get(path), want); time.Sleep(5 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("%s has no %s:\n%s", path, want, get(path))
			}
		}
	}
	await("/api/v1/status", `503 Service Unavailable`)
	await("/metrics", `dockchain_journal_endpoint_behind{endpoint="siem"} 1`)
	down.Store(false)
	await("/metrics", `dockchain_journal_endpoint_behind{endpoint="siem"} 0`)
	if !told.Load() {
		t.Error("something else was told")
	}
}
