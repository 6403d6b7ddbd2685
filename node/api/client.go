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
	var res Published
	err := c.stream(ctx, "publish", req, progress, &res)
	return res, err
}

// Fetch downloads and verifies an image. If req asks for it, Fetch also loads the image into Docker or exports it.
func (c *Client) Fetch(ctx context.Context, req FetchRequest, progress func(Progress)) (Fetched, error) {
	var res Fetched
	err := c.stream(ctx, "fetch", req, progress, &res)
	return res, err
}

// RebuildIndex rebuilds the search index and returns the number of ledger entries read.
func (c *Client) RebuildIndex(ctx context.Context, progress func(Progress)) (int, error) {
	var res RebuildResponseBody
	err := c.stream(ctx, "index/rebuild", RebuildRequestBody{}, progress, &res)
	return res.Entries, err
}

// Clock compares the node's clock with those of its peers.
func (c *Client) Clock(ctx context.Context) (ClockStatus, error) {
	var res ClockStatus
	err := c.call(ctx, http.MethodGet, "clock", nil, &res)
	return res, err
}

// Show describes one image.
func (c *Client) Show(ctx context.Context, target string) (Shown, error) {
	var res Shown
	err := c.call(ctx, http.MethodGet, "show?"+url.Values{"ref": {target}}.Encode(), nil, &res)
	return res, err
}

// Aliases lists the local short names for authors.
func (c *Client) Aliases(ctx context.Context) ([]Alias, error) {
	var res AliasesResponseBody
	err := c.call(ctx, http.MethodGet, "aliases", nil, &res)
	return res.Aliases, err
}

// SetAlias sets a local short name for an author.
func (c *Client) SetAlias(ctx context.Context, a Alias) error {
	if a.Name == "" {
		return fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	return c.call(ctx, http.MethodPut, "aliases/"+url.PathEscape(a.Name), AliasRequestBody{a.Author, a.Force}, nil)
}

// RemoveAlias deletes an author's local short name.
func (c *Client) RemoveAlias(ctx context.Context, name string) error {
	if name == "" {
		return fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	return c.call(ctx, http.MethodDelete, "aliases/"+url.PathEscape(name), nil, nil)
}

// Peers lists the peers that the node knows.
func (c *Client) Peers(ctx context.Context) ([]PeerStatus, error) {
	var res PeersResponseBody
	err := c.call(ctx, http.MethodGet, "peers", nil, &res)
	return res.Peers, err
}

// Connect dials a peer.
func (c *Client) Connect(ctx context.Context, multiaddr string) error {
	return c.call(ctx, http.MethodPost, "connect", ConnectRequestBody{multiaddr}, nil)
}

// Status returns a summary of the node's state.
func (c *Client) Status(ctx context.Context) (Status, error) {
	var res Status
	err := c.call(ctx, http.MethodGet, "status", nil, &res)
	return res, err
}

// BriefStatus returns the part of the status that explains search results: the network, addresses, peers, start time
// and index. It checks no images, so it is fast on a large node.
func (c *Client) BriefStatus(ctx context.Context) (Status, error) {
	var res Status
	err := c.call(ctx, http.MethodGet, "status?brief=true", nil, &res)
	return res, err
}

// Version returns the node's version, which may differ from the client's.
func (c *Client) Version(ctx context.Context) (string, error) {
	var res VersionResponseBody
	err := c.call(ctx, http.MethodGet, "version", nil, &res)
	return res.Version, err
}

// do sends a request to /api/v1/ followed by path, with body as JSON unless it is nil. A response status of 300 or
// above becomes an error.
func (c *Client) do(ctx context.Context, method, path string, body any) (*http.Response, error) {
	var reader io.Reader
	if body != nil {
		b, err := json.Marshal(body)
		if err != nil {
			return nil, fmt.Errorf("encoding the request: %w", err)
		}
		reader = bytes.NewReader(b)
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+"/api/v1/"+path, reader)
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

func (c *Client) call(ctx context.Context, method, path string, body, into any) error {
	res, err := c.do(ctx, method, path, body)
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

// stream posts body to a streaming route, passes progress lines to progress, and decodes the final result into into.
func (c *Client) stream(ctx context.Context, path string, body any, progress func(Progress), into any) error {
	res, err := c.do(ctx, http.MethodPost, path, body)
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
