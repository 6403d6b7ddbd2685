package upstream

import (
	"errors"
	"net/http"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// WithoutRetries returns a view of c for a caller that has a retry policy of its own. The view repeats no request that
// has failed, and neither obeys nor records rate limits. Unless stall is 0, it replaces [Config.Stall].
func (c *Client) WithoutRetries(stall time.Duration) *Client {
	view := *c
	view.policy = policy{skipsRetries: true, stall: stall}
	return &view
}

// policy holds the choices of [Client.WithoutRetries].
type policy struct {
	skipsRetries bool
	stall        time.Duration
}

// IsTransient reports whether a request that has failed with err may succeed a moment later. That is so after a rate
// limit, a server error or a cut response, but not after silence.
func IsTransient(err error) bool {
	if errors.Is(err, api.ErrRegistryRateLimited) {
		return true
	}
	if status := response.Of(err).Status; status != 0 {
		return isTransient(&http.Response{StatusCode: status}, nil)
	}
	return isTransient(nil, err)
}
