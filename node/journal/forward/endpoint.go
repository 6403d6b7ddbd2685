package forward

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"
)

// endpoint is an Endpoint with its client, and how far it is.
type endpoint struct {
	Endpoint
	client    *http.Client
	target    *url.URL
	format    format
	batchSize int  // entries in the next batch, for who runs it
	warned    bool // the user, that it refuses entries, for who runs it

	mu       sync.Mutex
	pos      cursor
	counters Stats
}

func (s *Service) newEndpoint(e Endpoint) (*endpoint, error) {
	roots, err := e.roots()
	if err != nil {
		return nil, err
	}
	target, err := e.target()
	if err != nil {
		return nil, err
	}
	source := s.cfg.Source + "/journal"
	ep := &endpoint{
		Endpoint: e, target: target, format: cloudEvents{source: source, host: s.cfg.Host}, batchSize: maxEntries, counters: Stats{Name: e.Name, Disabled: e.Disabled},
		client: &http.Client{
			Transport: &http.Transport{
				Proxy:                  http.ProxyFromEnvironment,
				TLSClientConfig:        &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
				MaxIdleConnsPerHost:    1,
				IdleConnTimeout:        time.Minute,
				MaxResponseHeaderBytes: 64 << 10,
				ForceAttemptHTTP2:      true,
			},
			Timeout: e.Timeout,
			// Where an answer leads is not where the operator sent it.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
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
	message := strings.ToValidUTF8(err.Error(), "")
	ep.mu.Lock()
	defer ep.mu.Unlock()
	ep.counters.Failures++
	ep.counters.LastError = message[:min(len(message), 512)]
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

// retryAfterError is an answer that says when to come again.
type retryAfterError struct {
	error
	wait time.Duration
}

func (e retryAfterError) Unwrap() error { return e.error }

// retryAfter is how long an endpoint wants to be left alone, within bounds.
func retryAfter(err error) time.Duration {
	if later, ok := errors.AsType[retryAfterError](err); ok {
		return min(later.wait, maxBackoff)
	}
	return 0
}

// post sends a batch. Only an answer with 2xx is none of its errors.
func (s *Service) post(ctx context.Context, ep *endpoint, b batch) error {
	body, err := json.Marshal(ep.format.body(b.entries))
	if err != nil {
		return err
	}
	return s.postBody(ctx, ep, ep.format.contentType(), body)
}

// postBody does so with what is written already.
func (s *Service) postBody(ctx context.Context, ep *endpoint, contentType string, body []byte) error {
	key, err := s.cfg.Signer()
	if err != nil {
		return fmt.Errorf("signing: %w", err)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, ep.target.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	for name, values := range ep.Headers {
		for _, v := range values {
			req.Header.Add(name, v)
		}
	}
	if ep.Token != "" {
		req.Header.Set("Authorization", "Bearer "+ep.Token)
	}
	for name, usual := range map[string]string{"User-Agent": "dockchain/" + s.cfg.Version, "Content-Type": contentType} {
		if req.Header.Get(name) == "" { // else the user has a reason
			req.Header.Set(name, usual)
		}
	}
	sign(req, body, key, s.cfg.Now())
	res, err := ep.client.Do(req)
	if err != nil {
		ep.recordStatus(0)
		return err
	}
	defer res.Body.Close()
	answer, _ := io.ReadAll(io.LimitReader(res.Body, 64<<10)) // read, the connection can be used again
	ep.recordStatus(res.StatusCode)
	if res.StatusCode/100 != 2 {
		return responseError(res)
	}
	if n, why := parseRejected(answer); ep.Format == OTLP && n > 0 {
		ep.recordRefused(n)
		s.log.Warn("an endpoint does not keep some entries of the journal", "endpoint", ep.Name, "entries", n, "why", why)
	}
	return nil
}

func responseError(res *http.Response) error {
	err := fmt.Errorf("it answered %s", res.Status)
	switch code := res.StatusCode; {
	case code == http.StatusUnsupportedMediaType:
		err = fmt.Errorf("%w: %w", errNoBatches, err)
	case isRefused(code):
		err = fmt.Errorf("%w: %w", errRefused, err)
	}
	if seconds, bad := strconv.Atoi(res.Header.Get("Retry-After")); bad == nil && seconds > 0 {
		return retryAfterError{err, time.Duration(min(seconds, 3600)) * time.Second}
	}
	return err
}
