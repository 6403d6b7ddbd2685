package httpapi

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// A handler may run longer than the server's read and write timeouts.
func TestSlowHandlerOutlivesTimeouts(t *testing.T) {
	t.Parallel()
	const timeout = time.Second
	late := func(ctx context.Context) error { // after all deadlines of the server
		select {
		case <-time.After(5 * timeout / 2):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	b := &fake{
		status:  func(ctx context.Context) (api.Status, error) { return api.Status{}, late(ctx) },
		set:     func(ctx context.Context, _ api.Alias) error { return late(ctx) },
		endorse: func(ctx context.Context, _ api.EndorseRequest) (api.Said, error) { return api.Said{}, late(ctx) },
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- serve(ctx, ln, b.mux(), withConn, serverTimeouts{header: timeout, read: timeout})
	}()
	c := api.NewTCPClient(ln.Addr().String(), "")
	for name, ask := range map[string]func() error{
		"without a body": func() error { _, err := c.Status(t.Context()); return err },
		"with a body":    func() error { _, err := c.Endorse(t.Context(), api.EndorseRequest{}); return err },
		"without answer": func() error { return c.SetAlias(t.Context(), api.Alias{Name: "a", Author: "b"}) },
	} {
		if err := ask(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
