package forward

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/audit/webhook"
)

// An endpoint is an Endpoint with its client and its position in the journal.
type endpoint struct {
	Endpoint
	client *webhook.Client

	// format encodes the requests. Only the goroutine that sends to the endpoint uses format, batchSize and warned.
	format    format
	batchSize int  // entries in the next batch
	warned    bool // whether a refused entry has been logged

	mu       sync.Mutex
	pos      cursor
	counters Stats
}

func (s *Service) newEndpoint(e Endpoint) (*endpoint, error) {
	target, err := e.target()
	if err != nil {
		return nil, err
	}
	client, err := webhook.NewClient(webhook.Config{
		Sockets:   s.cfg.Sockets,
		URL:       target.String(),
		Headers:   e.Headers,
		Token:     e.Token,
		UserAgent: "dockchain/" + s.cfg.Version,
		CA:        e.CA,
		Timeout:   e.Timeout,
		Backoff:   e.Backoff,
		Threshold: e.Threshold,
	})
	if err != nil {
		return nil, err
	}
	source := s.cfg.Source + "/journal"
	ep := &endpoint{
		Endpoint:  e,
		client:    client,
		format:    cloudEvents{source: source, host: s.cfg.Host},
		batchSize: maxEntries,
		counters:  Stats{Name: e.Name, Disabled: e.Disabled},
	}
	if e.Format == OTLP {
		ep.format = otlp{source: source, host: s.cfg.Host, version: s.cfg.Version, now: s.cfg.Now}
	}
	return ep, nil
}

func (ep *endpoint) cursor() cursor {
	ep.mu.Lock()
	defer ep.mu.Unlock()
	return ep.pos
}

func (ep *endpoint) stats() (Stats, cursor) {
	ep.mu.Lock()
	defer ep.mu.Unlock()
	return ep.counters, ep.pos
}

func (ep *endpoint) recordSent(b batch) {
	ep.mu.Lock()
	defer ep.mu.Unlock()
	ep.pos = b.after
	ep.counters.Delivered += b.count
	ep.counters.LastError = ""
}

func (ep *endpoint) recordFailure(err error) {
	message := err.Error()
	ep.mu.Lock()
	defer ep.mu.Unlock()
	ep.counters.Failures++
	ep.counters.LastError = strings.ToValidUTF8(message[:min(len(message), 512)], "")
}

func (ep *endpoint) recordStatus(status int) {
	ep.mu.Lock()
	defer ep.mu.Unlock()
	ep.counters.LastStatus = status
}

func (ep *endpoint) recordRefused(n int64) {
	ep.mu.Lock()
	defer ep.mu.Unlock()
	ep.counters.Refused += n
}

// retryDelay returns how long to wait after the given number of consecutive failures, of which err is the last.
func (ep *endpoint) retryDelay(failures int, err error) time.Duration {
	return max(ep.client.RetryDelay(failures), webhook.RetryAfter(err))
}

// post encodes b and sends it with postBody.
func (s *Service) post(ctx context.Context, ep *endpoint, b batch) error {
	body, err := json.Marshal(ep.format.body(b.entries))
	if err != nil {
		return err
	}
	return s.postBody(ctx, ep, ep.format.contentType(), body)
}

// postBody signs body and makes one attempt to deliver it. It returns an error unless the status is 2xx.
// The error wraps errRefused if the body may be the cause.
func (s *Service) postBody(ctx context.Context, ep *endpoint, contentType string, body []byte) error {
	key, err := s.cfg.Signer()
	if err != nil {
		return fmt.Errorf("signing: %w", err)
	}
	res, err := ep.client.Post(ctx, webhook.Request{
		ContentType: contentType,
		Body:        body,
		Sign:        func(req *http.Request) { sign(req, body, key, s.cfg.Now()) },
	})
	ep.recordStatus(res.StatusCode)
	switch {
	case res.StatusCode == http.StatusUnsupportedMediaType:
		return fmt.Errorf("%w: %w", errNoBatches, err)
	case isRefused(res.StatusCode):
		return fmt.Errorf("%w: %w", errRefused, err)
	case err != nil:
		return err
	}
	if n, why := parseRejected(res.Body); ep.Format == OTLP && n > 0 {
		ep.recordRefused(n)
		s.log.Warn("an endpoint does not keep some entries of the journal",
			"endpoint", ep.Name, "entries", n, "why", why)
	}
	return nil
}
