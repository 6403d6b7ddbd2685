// Package webhook posts events to HTTP endpoints that the operator has configured.
//
// It provides the HTTP client, the delay between attempts, and the validation of the settings that all endpoints
// share. The caller owns the queue, and decides which failures are worth another attempt.
package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/dockchains/dockchain/internal/sockets"
)

// maxResponseBytes limits the header of a response and, separately, its body.
const maxResponseBytes = 64 << 10

// A Client posts to one endpoint, through the proxy that the environment names. It does not follow redirects,
// because the operator did not choose their targets. It is safe for concurrent use.
type Client struct {
	cfg  Config
	http *http.Client
}

// NewClient returns a Client for the endpoint that cfg describes. It fails if cfg.CA is invalid.
func NewClient(cfg Config) (*Client, error) {
	roots, err := ParseCA(cfg.CA)
	if err != nil {
		return nil, err
	}
	client := &http.Client{
		Transport: &http.Transport{
			DialContext:            sockets.DialFunc(cfg.Sockets, net.Dialer{}),
			Proxy:                  http.ProxyFromEnvironment,
			TLSClientConfig:        &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
			MaxIdleConnsPerHost:    1,
			IdleConnTimeout:        time.Minute,
			MaxResponseHeaderBytes: maxResponseBytes,
			ForceAttemptHTTP2:      true,
		},
		Timeout:       cfg.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return &Client{cfg: cfg, http: client}, nil
}

// CloseIdleConnections closes the connections that are not in use. The Client remains usable.
func (c *Client) CloseIdleConnections() { c.http.CloseIdleConnections() }

// A Request is the content of one POST.
type Request struct {
	ContentType string
	Body        []byte
	// Sign, if not nil, is called after all other headers are set, to add a signature.
	Sign func(*http.Request)
}

// A Response is an endpoint's answer to a Request.
type Response struct {
	StatusCode int    // the HTTP status code; 0 if the endpoint did not answer
	Body       []byte // the response body, truncated to 64 KiB
}

// A statusError reports a status other than 2xx.
type statusError struct {
	status     string // the HTTP status, such as "503 Service Unavailable"
	retryAfter string // the Retry-After header
}

func (e *statusError) Error() string { return "it answered " + e.status }

// Post makes one attempt to deliver r. It returns an error unless the status is 2xx.
// If the endpoint answered, the Response is valid even when the error is not nil.
func (c *Client) Post(ctx context.Context, r Request) (Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.cfg.URL, bytes.NewReader(r.Body))
	if err != nil {
		return Response{}, err
	}
	c.setHeaders(req.Header, r.ContentType)
	if r.Sign != nil {
		r.Sign(req)
	}
	res, err := c.http.Do(req)
	if err != nil {
		return Response{}, err
	}
	defer res.Body.Close()
	// Reading the body lets the connection be reused. A read error does not undo the delivery.
	body, _ := io.ReadAll(io.LimitReader(res.Body, maxResponseBytes))
	if res.StatusCode/100 != 2 {
		err = &statusError{status: res.Status, retryAfter: res.Header.Get("Retry-After")}
	}
	return Response{StatusCode: res.StatusCode, Body: body}, err
}

func (c *Client) setHeaders(h http.Header, contentType string) {
	for name, values := range c.cfg.Headers {
		for _, v := range values {
			h.Add(name, v)
		}
	}
	if c.cfg.Token != "" {
		h.Set("Authorization", "Bearer "+c.cfg.Token)
	}
	if h.Get("Content-Type") == "" {
		h.Set("Content-Type", contentType)
	}
	if h.Get("User-Agent") == "" && c.cfg.UserAgent != "" {
		h.Set("User-Agent", c.cfg.UserAgent)
	}
}
