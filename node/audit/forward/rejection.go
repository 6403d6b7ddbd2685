package forward

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Errors for responses that reject the request's content.
var (
	errRefused   = errors.New("it does not accept that")
	errNoBatches = fmt.Errorf("%w: perhaps because it is a batch", errRefused)
)

// isRefused reports whether an HTTP status may be caused by the request's content. Other failures come from the
// endpoint or a proxy, and are either transient or need a configuration change.
func isRefused(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusProxyAuthRequired,
		http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return false
	}
	return status >= http.StatusBadRequest
}

// bisectRejected handles the batch b, which ep rejected with the error refusal. Each call halves the batch size. Once
// a single entry is rejected, it is skipped, so that an entry that is, say, too old for Loki cannot block delivery
// forever. If ep also rejects the journal's newest entry, ep is assumed to be broken and nothing is skipped. goOn
// reports whether the caller can send the next batch without waiting.
func (s *Service) bisectRejected(ctx context.Context, ep *endpoint, b batch, refusal error) (goOn bool, err error) {
	if errors.Is(refusal, errNoBatches) && ep.disableBatching() {
		return true, nil
	}
	if n := len(b.entries); n > 1 {
		ep.recordFailure(refusal)
		ep.batchSize = n / 2
		return true, nil
	}
	if takes, err := s.probeNewest(ctx, ep, b.after); err != nil || !takes {
		return false, errors.Join(refusal, err)
	}
	if !ep.warned {
		s.log.Warn("an endpoint does not accept some entries of the journal, which are left out", "endpoint", ep.Name, "entry", b.after.Next-1, "err", refusal)
	}
	ep.warned = true
	ep.recordRefused(1)
	b.count = 0
	s.advance(ep, b)
	return true, nil
}

// probeNewest sends the journal's newest entry out of order and reports whether ep accepts it. This distinguishes one
// bad entry from an endpoint that rejects everything. The entry is sent again later. The result is false if the
// journal has no entry beyond the position given as after.
func (s *Service) probeNewest(ctx context.Context, ep *endpoint, after cursor) (bool, error) {
	if after.Journal != s.cfg.Journal.Number() {
		return false, nil
	}
	var b batch
	err := errStopIteration
	for end := s.cfg.Journal.Size(); end > after.Next && b.entries == nil && errors.Is(err, errStopIteration); end-- {
		err = s.cfg.Journal.Read(ctx, end-1, func(n uint64, e runs.Event) error {
			if daylist.Has(&e) {
				return errStopIteration
			}
			raw, err := json.Marshal(ep.format.entry(after.id(n), e))
			b.entries = []json.RawMessage{raw}
			return errors.Join(err, errStopIteration)
		})
	}
	if !errors.Is(err, errStopIteration) {
		return false, err
	}
	if b.entries == nil {
		return false, nil
	}
	return s.post(ctx, ep, b) == nil, nil
}

// disableBatching switches ep to one CloudEvent per request. It returns false if ep has already switched or uses
// another format.
func (ep *endpoint) disableBatching() bool {
	c, ok := ep.format.(cloudEvents)
	if !ok || c.single {
		return false
	}
	c.single = true
	ep.format = c
	return true
}
