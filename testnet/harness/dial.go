package testnet

import (
	"context"
	"errors"
	"os"
	"testing"
)

// Dial connects two peers, or fails the test. libp2p gives a handshake on one machine five seconds, which nodes
// that share a busy processor can miss: such a dial is made again, as a node does with its bootstrap peers.
func Dial(t testing.TB, who string, connect func(context.Context) error) {
	t.Helper()
	ctx, cancel := Deadline(t)
	defer cancel()
	AwaitNil(t, who+" to connect", func() error {
		err := connect(ctx)
		if err != nil && !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("connecting %s: %v", who, err)
		}
		return err
	})
}
