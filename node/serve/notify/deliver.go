package notify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/audit/webhook"
)

// endpoint is an Endpoint with its client.
type endpoint struct {
	Endpoint
	client *webhook.Client
	wake   chan struct{}

	delivered, failures atomic.Int64
	status              atomic.Int64
	problem             atomic.Pointer[string]
}

func newEndpoint(stack sockets.Stack, e Endpoint) (*endpoint, error) {
	client, err := webhook.NewClient(webhook.Config{
		Sockets:   stack,
		URL:       e.URL,
		Headers:   e.Headers,
		Token:     e.Token,
		CA:        e.CA,
		Timeout:   e.Timeout,
		Backoff:   e.Backoff,
		Threshold: e.Threshold,
	})
	if err != nil {
		return nil, err
	}
	return &endpoint{Endpoint: e, client: client, wake: make(chan struct{}, 1)}, nil
}

func (s *Service) wakeEndpoints() {
	for _, ep := range s.endpoints {
		wake(ep.wake)
	}
}

// deliveryPageSize is how many events are sent before they are removed from the outbox.
// After a crash, that many may be sent again.
const deliveryPageSize = 32

// outboxRetryDelay is the wait after an outbox could not be read.
const outboxRetryDelay = 5 * time.Second

// deliver sends the events in ep's outbox in order, until ctx is done.
// It retries each event until it is delivered or becomes a dead letter.
func (s *Service) deliver(ctx context.Context, ep *endpoint) {
	defer ep.client.CloseIdleConnections()
	var fails failureStreak
	for ctx.Err() == nil {
		list, err := s.peekOutbox(ep.Name, deliveryPageSize)
		if err != nil {
			s.log.Warn("cannot read an outbox", "endpoint", ep.Name, "err", err)
			retry.Sleep(ctx, outboxRetryDelay)
			continue
		}
		if len(list) == 0 {
			select {
			case <-ctx.Done():
			case <-ep.wake:
			}
			continue
		}
		pause := s.send(ctx, ep, list, &fails)
		retry.Sleep(ctx, pause)
	}
}

// A failureStreak counts the consecutive failed attempts to deliver events to one webhook endpoint.
type failureStreak struct {
	all     int
	refused int // rejections of the current event
}

// send posts the events in list up to the first failure, and returns how long to wait before the next attempt. It
// updates fails, which counts ep's consecutive failures across calls.
func (s *Service) send(ctx context.Context, ep *endpoint, list []pendingEvent, fails *failureStreak) time.Duration {
	var delivered []string
	var dead []pendingEvent
	var pause time.Duration
	why := ""
	for _, w := range list {
		err := ep.post(ctx, w)
		if err == nil {
			*fails = failureStreak{}
			delivered = append(delivered, w.key)
			ep.delivered.Add(1)
			continue
		}
		if ctx.Err() != nil {
			break
		}
		ep.failures.Add(1)
		if fails.all++; errors.Is(err, errRejected) {
			fails.refused++
		}
		if fails.all == 1 || fails.all == ep.Threshold {
			s.log.Warn("cannot notify an endpoint", "endpoint", ep.Name, "failures", fails.all, "err", err)
		}
		// After a suspend, or while the clock is ahead, events look old although they were hardly tried.
		old := fails.all >= ep.Threshold && !w.event.Timestamp.IsZero() &&
			s.cfg.Now().Sub(w.event.Timestamp) > ep.MaxAge
		if old || fails.refused >= ep.Attempts {
			dead, why, fails.refused = append(dead, w), err.Error(), 0
		}
		pause = ep.client.RetryDelay(fails.all)
		break
	}
	if err := s.ack(ep.Name, delivered, dead, why); err != nil {
		s.log.Warn("cannot empty an outbox; some notifications will be sent again", "endpoint", ep.Name, "err", err)
		return max(pause, time.Second)
	}
	return pause
}

func (e Endpoint) contentType() string {
	if e.Version == "v1" {
		return ContentTypeV1
	}
	return ContentTypeV2
}

// errRejected reports that the endpoint is up but does not accept the event.
var errRejected = errors.New("the endpoint does not accept it")

// isRejection reports whether the HTTP status of a failed attempt blames the event, rather than an outage or
// overload of the endpoint. Status 0 means that there was no response.
func isRejection(status int) bool {
	switch status {
	case 0, http.StatusRequestTimeout, http.StatusTooManyRequests:
		return false
	}
	return status < http.StatusInternalServerError
}

// post makes one attempt to deliver an event, and records the outcome for [Service.Stats].
func (ep *endpoint) post(ctx context.Context, w pendingEvent) error {
	body := fmt.Appendf(nil, `{"events":[%s]}`, w.raw)
	res, err := ep.client.Post(ctx, webhook.Request{ContentType: ep.contentType(), Body: body})
	ep.status.Store(int64(res.StatusCode))
	if err == nil {
		ep.problem.Store(nil)
		return nil
	}
	if isRejection(res.StatusCode) {
		err = fmt.Errorf("%w: %w", errRejected, err)
	}
	message := sanitizeLine(err.Error(), maxText)
	ep.problem.Store(&message)
	return err
}

func (s *Service) endpointStats(ep *endpoint) EndpointStats {
	st := EndpointStats{
		Name:       ep.Name,
		Delivered:  ep.delivered.Load(),
		Failures:   ep.failures.Load(),
		LastStatus: int(ep.status.Load()),
	}
	if p := ep.problem.Load(); p != nil {
		st.LastError = *p
	}
	var o outbox
	err := s.bucket.View(func(tx kv.Txn) error {
		_, err := load(tx, outboxPrefix+ep.Name, &o)
		return err
	})
	if err != nil {
		s.log.Warn("cannot read an outbox", "endpoint", ep.Name, "err", err)
	}
	st.Pending, st.Dropped, st.Dead = o.Pending, o.Dropped, o.Dead
	return st
}
