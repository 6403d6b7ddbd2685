package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	nethttp "net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/audit/watch"
	"github.com/dockchains/dockchain/node/author/authorlog"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// burstEvents is the number of events that the fake Docker Engine sends at once.
const burstEvents = 20_000

// burst floods the node's container event watcher from a fake Docker Engine. It adds to s the number of gaps, where
// events are missing from the watcher's journal.
func burst(ctx context.Context, dir string, s series) (err error) {
	j, err := openBenchJournal(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.Close()) }()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	said := dockerEvents(burstEvents)
	engine := &nethttp.Server{ReadHeaderTimeout: time.Minute, Handler: nethttp.HandlerFunc(func(w nethttp.ResponseWriter, r *nethttp.Request) {
		switch r.URL.Path {
		case "/_ping":
			_, _ = io.WriteString(w, "OK")
		case "/events":
			_, _ = io.WriteString(w, said)
			_ = nethttp.NewResponseController(w).Flush()
			<-r.Context().Done()
		case "/containers/json":
			_, _ = io.WriteString(w, "[]")
		default: // containers are gone before they can be inspected
			nethttp.NotFound(w, r)
		}
	})}
	go func() { _ = engine.Serve(l) }()
	defer engine.Close()
	dial := func(ctx context.Context) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "tcp", l.Addr().String())
	}
	w := watch.New(watch.Config{Dial: func() (func(context.Context) (net.Conn, error), error) { return dial, nil }}, j, slog.New(slog.DiscardHandler))
	watching, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() { defer close(done); w.Run(watching) }()
	defer func() { stop(); <-done }()
	for end := time.Now().Add(time.Minute); w.Stats().Kept < burstEvents && w.Stats().Gaps == 0; retry.Sleep(ctx, 5*time.Millisecond) {
		if ctx.Err() != nil || time.Now().After(end) {
			return errors.Join(ctx.Err(), fmt.Errorf("%d of %d events were kept", w.Stats().Kept, burstEvents))
		}
	}
	s.add("gaps", float64(w.Stats().Gaps))
	return nil
}

const (
	// journalCosigned is the number of events whose cosigning latency is measured, one at a time.
	journalCosigned = 100
	journalPoll     = time.Millisecond
)

// cosignJournal measures the time from an event until two of three other nodes have cosigned it.
func cosignJournal(ctx context.Context, dir string) (series, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	if err := os.Setenv("TMPDIR", dir); err != nil { // where the harness keeps the nodes' data
		return nil, err
	}
	s := series{}
	err := withFakeTB(ctx, func(t testing.TB) {
		path := ""
		net := testnet.New(t, 3).Configure(func(_ int, cfg *node.Config) { cfg.Policy = path }).Start()
		three := net.Nodes()[:3:3]
		path = filepath.Join(dir, "policy")
		var text, names strings.Builder
		for i, n := range three {
			fmt.Fprintf(&text, "witness w%d %s %s%s\n", i, n.Primary().Witness.Key(), authorlog.PeerScheme, n.ID())
			fmt.Fprintf(&names, " w%d", i)
		}
		fmt.Fprintf(&text, "group all 2%s\nquorum all\n", &names)
		if err := os.WriteFile(path, []byte(text.String()), 0o600); err != nil {
			t.Fatal(err)
		}
		author := net.Add(three...)
		author.AwaitPeers(3)
		j := author.Primary().Journal
		seen := func() bool {
			by := 0
			for _, c := range j.Cosigned() {
				if c.Size == j.Size() {
					by++
				}
			}
			return by >= 2
		}
		var took []float64
		for n := range journalCosigned + 1 {
			began := time.Now()
			if err := j.Append(ctx, sampleEvents(n, 1, 1)); err != nil {
				t.Fatal(err)
			}
			for !seen() {
				if !retry.Sleep(ctx, journalPoll) || time.Since(began) > testnet.Patience {
					t.Fatalf("event %d is not cosigned after %s", n, time.Since(began))
				}
			}
			if n > 0 { // the first event introduces the author to the witnesses
				took = append(took, milliseconds(time.Since(began)))
			}
		}
		s.add("p99", quantile(took, 0.99))
	})
	return s, err
}
