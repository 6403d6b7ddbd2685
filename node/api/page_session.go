package api

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/images"
)

// Whoever may use the node's socket opens its page in a browser:
//
//	POST /api/v1/page/link      over the socket: a link with a code that works once, for a minute
//	POST /api/v1/page/session   the page gives the code, and gets a token for its tab
//
// The code stands behind the # of the link, which browsers send to nobody. There are no
// cookies: all ports of a host share them. A session's token is a date and what the API's
// token makes of it, so it outlives a restart of the node, and a new api.token ends them all.

// Page is the node's web page.
type Page struct {
	Files http.Handler  // below /, which need no token
	Token func() string // of the API's TCP listener; "": it does not listen
	URL   func() string // where browsers find the page
}

const (
	codeTTL       = time.Minute
	sessionTTL    = 30 * 24 * time.Hour
	maxCodes      = 100
	sessionPath   = "/api/v1/page/session"
	sessionPrefix = "page."
)

var (
	errNoPage            = errors.New("this node has no web page, because its API does not listen on any address")
	errCodeExpired error = expiredCodeError{}
)

// expiredCodeError is ErrUnauthorized in words for people, who know of no token.
type expiredCodeError struct{}

func (expiredCodeError) Unwrap() error { return ErrUnauthorized }
func (expiredCodeError) Error() string {
	return "This link was opened before, or is older than a minute. Get a new one:"
}

// PageLink is a link that opens the page once.
type PageLink struct {
	URL     string    `json:"url"`
	Code    string    `json:"code"` // the secret part of the link
	Expires time.Time `json:"expires"`
}

// Bodies of these routes.
type (
	pageCode struct {
		Code string `json:"code"`
	}
	pageOpened struct {
		Opened bool `json:"opened"`
	}
	pageSession struct {
		Token   string    `json:"token"`
		Expires time.Time `json:"expires"`
	}
)

// pageCodes holds the most recent one-time login codes of the page.
type pageCodes struct {
	mu     sync.Mutex // serializes redeem, so that a code works once
	byCode *cache.LRU[string, *pageCodeState]
}

func newPageCodes() *pageCodes {
	return &pageCodes{byCode: cache.New[string, *pageCodeState](maxCodes)}
}

type pageCodeState struct {
	until time.Time
	used  chan struct{}
}

// add returns a new code and its expiry. Beyond maxCodes, the oldest code stops working.
func (c *pageCodes) add(now time.Time) (string, time.Time) {
	code, until := rand.Text(), now.Add(codeTTL)
	c.byCode.Set(code, &pageCodeState{until, make(chan struct{})})
	return code, until
}

// redeem reports whether a code is good, once.
func (c *pageCodes) redeem(code string, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	s, ok := c.byCode.Peek(code)
	if !ok || now.After(s.until) {
		return false
	}
	select {
	case <-s.used:
		return false
	default:
		close(s.used)
		return true
	}
}

// await waits for a code to be used, as long as it is good.
func (c *pageCodes) await(ctx context.Context, code string) bool {
	s, ok := c.byCode.Peek(code)
	if !ok {
		return false
	}
	ctx, cancel := context.WithDeadline(ctx, s.until)
	defer cancel()
	select {
	case <-s.used:
		return true
	case <-ctx.Done():
		return false
	}
}

// pageRoutes adds the page, its routes, and what it alone asks.
func (s *server) pageRoutes(mux *router) {
	if s.Looker != nil {
		mux.HandleFunc("GET /api/v1/contents", s.contents)
	}
	if s.Page == nil {
		return
	}
	for _, path := range pageFiles {
		mux.Handle("GET "+path, s.Page.Files)
	}
	mux.HandleFunc("POST /api/v1/page/link", s.pageLink)
	mux.HandleFunc("POST /api/v1/page/opened", s.pageOpened)
	mux.HandleFunc("POST "+sessionPath, s.pageSession)
}

// pageFiles are the paths of the page, as a ServeMux has them.
var pageFiles = []string{"/{$}", "/page.js", "/page.css", "/favicon.ico"}

func isPageFile(path string) bool {
	switch path {
	case "/", "/page.js", "/page.css", "/favicon.ico", sessionPath:
		return true
	}
	return false
}

// requireSocket wants a caller whom the mode of the socket let in: a token is not enough to get
// more of them.
func requireSocket(ctx context.Context) error {
	switch ctx.Value(connKey{}).(type) {
	case *net.UnixConn:
		return nil
	case nil:
		if ctx.Value(http.LocalAddrContextKey) == nil { // in this process
			return nil
		}
	}
	return fmt.Errorf("%w: only the node's socket provides links to the page", ErrRefused)
}

func (s *server) pageLink(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (PageLink, error) {
		if err := requireSocket(ctx); err != nil {
			return PageLink{}, err
		}
		at := s.Page.URL()
		if at == "" {
			return PageLink{}, fmt.Errorf("%w: %w", ErrNotFound, errNoPage)
		}
		code, until := s.codes.add(time.Now())
		return PageLink{URL: at + "#code=" + code, Code: code, Expires: until}, nil
	})
}

func (s *server) pageOpened(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, func(ctx context.Context, c pageCode) (pageOpened, error) {
		if err := requireSocket(ctx); err != nil {
			return pageOpened{}, err
		}
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(codeTTL + writeTimeout)) // in process there is none
		return pageOpened{s.codes.await(ctx, c.Code)}, nil
	})
}

func (s *server) pageSession(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, func(_ context.Context, c pageCode) (pageSession, error) {
		now := time.Now()
		token := s.Page.Token()
		if !s.codes.redeem(strings.TrimSpace(c.Code), now) || token == "" {
			return pageSession{}, errCodeExpired
		}
		until := now.Add(sessionTTL).Truncate(time.Second)
		return pageSession{sessionToken(token, until), until}, nil
	})
}

// sessionToken is the token of a session that ends at a time.
func sessionToken(apiToken string, until time.Time) string {
	date := strconv.FormatInt(until.Unix(), 10)
	m := hmac.New(sha256.New, []byte(apiToken))
	fmt.Fprintf(m, "dockchain page session until %s", date)
	return sessionPrefix + date + "." + hex.EncodeToString(m.Sum(nil))
}

// isSession reports whether a token is that of a session that goes on.
func isSession(apiToken, given string, now time.Time) bool {
	date, _, ok := strings.Cut(strings.TrimPrefix(given, sessionPrefix), ".")
	seconds, err := strconv.ParseInt(date, 10, 64)
	until := time.Unix(seconds, 0)
	return ok && err == nil && apiToken != "" && now.Before(until) && hmac.Equal([]byte(given), []byte(sessionToken(apiToken, until)))
}

// Contents are what an image is made of.
type (
	Contents        = images.Contents
	ContentsRequest = images.ContentsRequest
)

// Looker knows images that are not here.
type Looker interface {
	Contents(context.Context, ContentsRequest) (Contents, error)
	// Look asks others for an image that the node has not heard of.
	Look(ctx context.Context, target string) error
}

func (s *server) contents(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (Contents, error) {
		q := r.URL.Query()
		return s.Looker.Contents(ctx, ContentsRequest{Target: q.Get("ref"), Platform: q.Get("platform")})
	})
}

// PageLink makes a link that opens the node's page.
func (c *Client) PageLink(ctx context.Context) (PageLink, error) {
	var res PageLink
	err := c.call(ctx, http.MethodPost, "page/link", nil, &res)
	return res, err
}

// PageOpened waits until such a link was opened, for as long as it works.
func (c *Client) PageOpened(ctx context.Context, l PageLink) (bool, error) {
	var res pageOpened
	err := c.call(ctx, http.MethodPost, "page/opened", pageCode{l.Code}, &res)
	return res.Opened, err
}

// Contents tells what an image is made of, which need not be here.
func (c *Client) Contents(ctx context.Context, req ContentsRequest) (Contents, error) {
	var res Contents
	q := url.Values{"ref": {req.Target}}
	if req.Platform != "" {
		q.Set("platform", req.Platform)
	}
	err := c.call(ctx, http.MethodGet, "contents?"+q.Encode(), nil, &res)
	return res, err
}
