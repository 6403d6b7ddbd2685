package api

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"syscall"
)

// maxResponseSize limits a response document or stream line, in bytes.
const maxResponseSize = 64 << 20

// Client is an API client. The same code can drive a node in this process or in another.
type Client struct {
	base    string
	token   string
	engine  string // id under which the node can use this client's Docker Engine; empty: none
	files   string // id under which the node can ask this client for open files; empty: none
	network string // network that requests apply to; empty: the primary network
	keeper  string // see WithKeeper
	http    *http.Client
}

// NewSocketClient returns a client for a node's unix socket. It connects on first use.
func NewSocketClient(path string) *Client {
	t := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return DialSocket(ctx, path)
	}}
	return newClient("http://localhost", "", t)
}

// NewTCPClient returns a client for the API at host:port. The token is in <home>/api.token.
func NewTCPClient(addr, token string) *Client {
	return newClient("http://"+addr, token, &http.Transport{})
}

// NewLocalClient returns a client that calls h in process.
func NewLocalClient(h http.Handler) *Client {
	return newClient("http://localhost", "", inProcessTransport{h})
}

// newClient returns a client that does not follow redirects. A node sends none, and http.Client would resend the token
// and the request to another port.
func newClient(base, token string, rt http.RoundTripper) *Client {
	return &Client{base: base, token: token, http: &http.Client{
		Transport:     rt,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Close drops idle connections.
func (c *Client) Close() error {
	c.http.CloseIdleConnections()
	return nil
}

func DialSocket(ctx context.Context, path string) (net.Conn, error) {
	short, release, err := ShortSocketPath(path)
	if err != nil {
		return nil, err
	}
	defer release()
	var d net.Dialer
	return d.DialContext(ctx, "unix", short)
}

// Publish publishes an image as a signed release in one of the repositories of the node's author.
func (c *Client) Publish(ctx context.Context, req PublishRequest, progress func(Progress)) (Published, error) {
	return stream(ctx, c, RoutePublish, req, progress)
}

// Fetch downloads and verifies an image. If req asks for it, Fetch also loads the image into Docker or exports it.
func (c *Client) Fetch(ctx context.Context, req FetchRequest, progress func(Progress)) (Fetched, error) {
	return stream(ctx, c, RouteFetch, req, progress)
}

// RebuildIndex rebuilds the search index and returns the number of ledger entries read.
func (c *Client) RebuildIndex(ctx context.Context, progress func(Progress)) (int, error) {
	res, err := stream(ctx, c, RouteRebuildIndex, RebuildRequestBody{}, progress)
	return res.Entries, err
}

// Clock compares the node's clock with those of its peers.
func (c *Client) Clock(ctx context.Context) (ClockStatus, error) {
	return call(ctx, c, RouteClock, None{})
}

// Show describes one image.
func (c *Client) Show(ctx context.Context, target string) (Shown, error) {
	return call(ctx, c, RouteShow, ShowParams{Ref: target})
}

// Aliases lists the local short names for authors.
func (c *Client) Aliases(ctx context.Context) ([]Alias, error) {
	res, err := call(ctx, c, RouteAliases, None{})
	return res.Aliases, err
}

// SetAlias sets a local short name for an author.
func (c *Client) SetAlias(ctx context.Context, a Alias) error {
	return send(ctx, c, RouteSetAlias, SetAliasParams{a.Name, AliasRequestBody{a.Author, a.Force}})
}

// RemoveAlias deletes an author's local short name.
func (c *Client) RemoveAlias(ctx context.Context, name string) error {
	return send(ctx, c, RouteRemoveAlias, NameParams{name})
}

// Peers lists the peers that the node knows.
func (c *Client) Peers(ctx context.Context) ([]PeerStatus, error) {
	res, err := call(ctx, c, RoutePeers, None{})
	return res.Peers, err
}

// Connect dials a peer.
func (c *Client) Connect(ctx context.Context, multiaddr string) error {
	return send(ctx, c, RouteConnect, ConnectRequestBody{multiaddr})
}

// Status returns a summary of the node's state.
func (c *Client) Status(ctx context.Context) (Status, error) {
	return call(ctx, c, RouteStatus, StatusParams{})
}

// BriefStatus returns the part of the status that explains search results: the network, addresses, peers, start time
// and index. It checks no images, so it is fast on a large node.
func (c *Client) BriefStatus(ctx context.Context) (Status, error) {
	return call(ctx, c, RouteStatus, StatusParams{Brief: true})
}

// Version returns the node's version, which may differ from the client's.
func (c *Client) Version(ctx context.Context) (string, error) {
	res, err := call(ctx, c, RouteVersion, None{})
	return res.Version, err
}

// call asks route, and returns its result.
func call[Req, Res any](ctx context.Context, c *Client, route Route[Req, Res], req Req) (res Res, err error) {
	err = c.call(ctx, route.Pattern, &req, &res)
	return res, err
}

// send asks a route that has no result.
func send[Req any](ctx context.Context, c *Client, route Route[Req, None], req Req) error {
	return c.call(ctx, route.Pattern, &req, nil)
}

// stream asks route, passes its progress lines to progress unless that is nil, and returns its result.
func stream[Req, Res any](
	ctx context.Context, c *Client, route Stream[Req, Res], req Req, progress func(Progress),
) (res Res, err error) {
	err = c.stream(ctx, route.Pattern, &req, progress, &res)
	return res, err
}

// do sends the struct that request points to, to the route with that pattern. A response status of 300 or above
// becomes an error.
func (c *Client) do(ctx context.Context, pattern string, request any) (*http.Response, error) {
	method, target, body, err := encodeParams(pattern, request)
	if err != nil {
		return nil, err
	}
	var reader io.Reader
	if body != nil {
		b, err := json.Marshal(body)
		if err != nil {
			return nil, fmt.Errorf("encoding the request: %w", err)
		}
		reader = bytes.NewReader(b)
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+target, reader)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadRequest, err)
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	if c.network != "" {
		req.Header.Set(NetworkHeader, c.network)
	}
	if c.engine != "" {
		req.Header.Set(EngineHeader, c.engine)
	}
	if c.files != "" {
		req.Header.Set(FilesHeader, c.files)
	}
	res, err := c.http.Do(req)
	if err != nil {
		return nil, dialError(err)
	}
	if res.StatusCode >= 300 {
		defer res.Body.Close()
		return nil, responseError(res)
	}
	return res, nil
}

// dialError wraps an error from the HTTP transport. The result matches ErrNotRunning if nothing listens at the node's
// address.
func dialError(err error) error {
	var u *url.Error
	if errors.As(err, &u) {
		err = u.Err // drop the method and URL, which mean nothing to the user
	}
	switch {
	case errors.Is(err, syscall.ENOENT), errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, syscall.ENOTDIR):
		return fmt.Errorf("%w: %w", ErrNotRunning, err)
	case errors.Is(err, context.Canceled), errors.Is(err, fs.ErrPermission):
		return err
	}
	return fmt.Errorf("asking the node: %w", err)
}

func responseError(res *http.Response) error {
	var l StreamLine
	b, err := io.ReadAll(io.LimitReader(res.Body, maxResponseSize))
	if err == nil {
		err = json.Unmarshal(b, &l)
	}
	if err != nil || l.Error == nil {
		return fmt.Errorf("asking the node: it answered %s", res.Status)
	}
	return l.Error
}

func (c *Client) call(ctx context.Context, pattern string, request, into any) error {
	res, err := c.do(ctx, pattern, request)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if into == nil {
		return nil
	}
	d := json.NewDecoder(io.LimitReader(res.Body, maxResponseSize))
	if err := d.Decode(into); err != nil {
		return truncatedError(ctx, err)
	}
	return nil
}

func (c *Client) stream(ctx context.Context, pattern string, request any, progress func(Progress), into any) error {
	res, err := c.do(ctx, pattern, request)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	lines := bufio.NewScanner(res.Body)
	lines.Buffer(make([]byte, 0, 64<<10), maxResponseSize)
	for lines.Scan() {
		var l StreamLine
		switch err := json.Unmarshal(lines.Bytes(), &l); {
		case err != nil:
			return truncatedError(ctx, err)
		case l.Error != nil:
			return l.Error
		case l.Result != nil:
			if err := json.Unmarshal(l.Result, into); err != nil {
				return fmt.Errorf("reading the node's answer: %w", err)
			}
			return nil
		case l.Progress != nil && progress != nil:
			progress(*l.Progress)
		}
	}
	return truncatedError(ctx, lines.Err())
}

// truncatedError returns the error for a response that was cut short.
func truncatedError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err == nil {
		return ErrBroken
	}
	return fmt.Errorf("%w: %w", ErrBroken, err)
}
