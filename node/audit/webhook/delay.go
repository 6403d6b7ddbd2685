package webhook

import (
	"errors"
	"strconv"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// maxDelay limits the doubling of delays, and the delay that an endpoint can ask for.
const maxDelay = 5 * time.Minute

// RetryDelay returns how long to wait after the given number of consecutive failures. The delay is [Config.Backoff],
// doubled for each failure beyond [Config.Threshold] until it reaches five minutes, with a jitter of ±50%.
// A Backoff above five minutes is not shortened.
func (c *Client) RetryDelay(failures int) time.Duration {
	backoff := retry.Backoff{Min: c.cfg.Backoff, Max: max(maxDelay, c.cfg.Backoff)}
	return retry.Jitter(backoff.Delay(failures-c.cfg.Threshold), 0.5, 1.5)
}

// RetryAfter returns the delay that an endpoint asked for, up to five minutes. It returns 0 unless err wraps an
// error of [Client.Post] whose response had a Retry-After header with a number of seconds.
func RetryAfter(err error) time.Duration {
	status, ok := errors.AsType[*statusError](err)
	if !ok {
		return 0
	}
	seconds, err := strconv.Atoi(status.retryAfter)
	if err != nil || seconds < 0 {
		return 0
	}
	return min(time.Duration(seconds), maxDelay/time.Second) * time.Second
}
