package testnet

import (
	"context"
	"errors"
	"os"
	"testing"
)

// Dial calls connect until it succeeds, retrying timeouts and failing the test on any other error. libp2p allows a
// local handshake five seconds, which nodes on a busy CPU can exceed. Real nodes retry their bootstrap peers in the
// same way. who names the connecting peer in failure messages.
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
