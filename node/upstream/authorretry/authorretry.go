// Package authorretry is the one retry policy for an author's requests to the registry that is her keeper.
//
// A pull gives up quickly, because it has other sources. A signing command has none, and somebody waits for it. So it
// repeats a request for about 15 seconds after a 429, a 5xx or an expired token, and then reports the failure.
package authorretry

import (
	"context"
	"errors"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// AnswerTimeout is how long a registry may be silent about a tag, a token or a part of the log. Such a request is not
// repeated. Layers have longer timeouts.
const AnswerTimeout = 25 * time.Second

const maxRetries = 5

// Do calls attempt until it succeeds, fails in a way that isTransient rejects, or has used up its retries.
func Do(ctx context.Context, isTransient func(error) bool, attempt func() error) error {
	backoff := retry.Backoff{Min: 500 * time.Millisecond, Max: 8 * time.Second}
	for n := 0; ; n++ {
		err := attempt()
		if err == nil || n == maxRetries || !isTransient(err) {
			return err
		}
		if !retry.Sleep(ctx, retry.Jitter(backoff.Delay(n), 1, 1.25)) {
			return errors.Join(context.Cause(ctx), err)
		}
	}
}
