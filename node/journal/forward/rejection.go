package forward

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/reputation/runs"
)

// What an answer other than 2xx says of the entries that were sent.
var (
	errRefused   = errors.New("it does not accept that")
	errNoBatches = fmt.Errorf("%w: perhaps because it is a batch", errRefused)
)

// isRefused reports whether a status may be due to what was sent. The others are due to the endpoint, or
// to what lies before it, and pass by themselves or once somebody has mended its settings.
func isRefused(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusProxyAuthRequired,
		http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return false
	}
	return status >= http.StatusBadRequest
}

// bisectRejected finds the entry for which a batch was refused, by halves, and leaves it out: it would hold up
// all that come after it for ever, as one that is too old for Loki. But an endpoint that refuses the
// newest entry too refuses everything, and has to be mended first.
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

// probeNewest sends the newest entry, which comes again in its turn. There has to be one after a place.
func (s *Service) probeNewest(ctx context.Context, ep *endpoint, after cursor) (bool, error) {
	last := s.cfg.Journal.Size() - 1
	if last < after.Next || after.Journal != s.cfg.Journal.Number() {
		return false, nil
	}
	var b batch
	err := s.cfg.Journal.Read(ctx, last, func(n uint64, e runs.Event) error {
		raw, err := json.Marshal(ep.format.entry(after.id(n), e))
		b.entries = []json.RawMessage{raw}
		return errors.Join(err, errStopIteration)
	})
	if len(b.entries) == 0 || !errors.Is(err, errStopIteration) {
		return false, err
	}
	return s.post(ctx, ep, b) == nil, nil
}

// disableBatching has CloudEvents sent one by one from now on. It reports false where they are, or where the
// format has no such way.
func (ep *endpoint) disableBatching() bool {
	c, ok := ep.format.(cloudEvents)
	if !ok || c.single {
		return false
	}
	c.single = true
	ep.format = c
	return true
}
