package httpapi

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
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
)

// Page is the node's web page.
type Page struct {
	Files http.Handler  // serves the static files, which need no token
	Token func() string // returns the token of the API's TCP listener; "": no listener
	URL   func() string // returns the page's URL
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

// expiredCodeError wraps ErrUnauthorized with a message for users of the web page, who never see a token.
type expiredCodeError struct{}

func (expiredCodeError) Unwrap() error { return api.ErrUnauthorized }

func (expiredCodeError) Error() string {
	return "This link was opened before, or is older than a minute. Get a new one:"
}

// pageCodes holds the most recent one-time login codes of the page.
type pageCodes struct {
	mu     sync.Mutex // held while a login code is checked and used up, so that it works only once
	byCode *lru.LRU[string, *pageCodeState]
}

func newPageCodes() *pageCodes {
	return &pageCodes{byCode: lru.New[string, *pageCodeState](maxCodes)}
}

type pageCodeState struct {
	until time.Time
	used  chan struct{}
}

// add creates a one-time login code for the web page, and returns it with its expiry. If there are more than maxCodes
// codes, the oldest stops working.
func (c *pageCodes) add(now time.Time) (string, time.Time) {
	code, until := rand.Text(), now.Add(codeTTL)
	c.byCode.Set(code, &pageCodeState{until, make(chan struct{})})
	return code, until
}

// redeem marks code as used, and reports whether it was valid and unused.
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

// await waits until code is redeemed or expires, and reports whether it was redeemed.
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

// pageLogins serves the routes by which a browser logs in to the page.
type pageLogins struct {
	page  Page
	codes *pageCodes
}

// Page adds the web page's files and its login routes.
func (m *Mux) Page(page Page) {
	files := []api.Raw[api.None]{api.RoutePage, api.RoutePageScript, api.RoutePageStyle, api.RoutePageIcon}
	for _, route := range files {
		m.routes.Handle(route.Pattern, page.Files)
	}
	logins := pageLogins{page, newPageCodes()}
	handleNoInput(m, api.RoutePageLink, logins.link)
	handleHTTP(m, api.RoutePageOpened, logins.opened)
	handle(m, api.RoutePageSession, logins.session)
}

func isPageFile(path string) bool {
	switch path {
	case "/", "/page.js", "/page.css", "/favicon.ico", sessionPath:
		return true
	}
	return false
}

// requireSocket returns an error unless the request came over the unix socket or in process. It guards the creation of
// web login links, so that a TCP client cannot use its token to obtain further tokens.
func requireSocket(ctx context.Context) error {
	switch ctx.Value(connKey{}).(type) {
	case *net.UnixConn:
		return nil
	case nil:
		if ctx.Value(http.LocalAddrContextKey) == nil { // in this process
			return nil
		}
	}
	return fmt.Errorf("%w: only the node's socket provides links to the page", api.ErrRefused)
}

func (l pageLogins) link(ctx context.Context) (api.PageLink, error) {
	if err := requireSocket(ctx); err != nil {
		return api.PageLink{}, err
	}
	at := l.page.URL()
	if at == "" {
		return api.PageLink{}, fmt.Errorf("%w: %w", api.ErrNotFound, errNoPage)
	}
	code, until := l.codes.add(time.Now())
	return api.PageLink{URL: at + "#code=" + code, Code: code, Expires: until}, nil
}

func (l pageLogins) opened(w http.ResponseWriter, r *http.Request, c api.PageCodeBody) (api.PageOpenedBody, error) {
	if err := requireSocket(r.Context()); err != nil {
		return api.PageOpenedBody{}, err
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(codeTTL + writeTimeout)) // unsupported in process
	return api.PageOpenedBody{Opened: l.codes.await(r.Context(), c.Code)}, nil
}

func (l pageLogins) session(_ context.Context, c api.PageCodeBody) (api.PageSessionBody, error) {
	now := time.Now()
	token := l.page.Token()
	if !l.codes.redeem(strings.TrimSpace(c.Code), now) || token == "" {
		return api.PageSessionBody{}, errCodeExpired
	}
	until := now.Add(sessionTTL).Truncate(time.Second)
	return api.PageSessionBody{Token: sessionToken(token, until), Expires: until}, nil
}

// sessionToken returns a web session token that expires at until. The token is signed with apiToken as the HMAC key.
func sessionToken(apiToken string, until time.Time) string {
	date := strconv.FormatInt(until.Unix(), 10)
	m := hmac.New(sha256.New, []byte(apiToken))
	fmt.Fprintf(m, "dockchain page session until %s", date)
	return sessionPrefix + date + "." + hex.EncodeToString(m.Sum(nil))
}

// isSession reports whether given is a valid, unexpired web session token.
func isSession(apiToken, given string, now time.Time) bool {
	date, _, ok := strings.Cut(strings.TrimPrefix(given, sessionPrefix), ".")
	seconds, err := strconv.ParseInt(date, 10, 64)
	until := time.Unix(seconds, 0)
	return ok && err == nil && apiToken != "" && now.Before(until) && hmac.Equal([]byte(given), []byte(sessionToken(apiToken, until)))
}
