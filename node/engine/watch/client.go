package watch

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// errGone tells that the Engine has no such container or image (any more).
var errGone = errors.New("the Engine does not have it")

// engineClient asks an Engine, by GET alone, so that a proxy that lets nothing else through will do.
type engineClient struct {
	http   *http.Client
	seed   maphash.Seed
	podman bool // it is no Docker; known once it was asked for its clock
}

func newEngineClient(dial func(context.Context) (net.Conn, error), seed maphash.Seed) *engineClient {
	return &engineClient{seed: seed, http: &http.Client{
		Transport: &http.Transport{
			DialContext:         func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
			MaxIdleConnsPerHost: maxConcurrentInspects,
			IdleConnTimeout:     time.Minute,
			DisableCompression:  true,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (a *engineClient) close() { a.http.CloseIdleConnections() }

// get asks for a path; the caller closes the answer. The Engine's clock is in its header.
func (a *engineClient) get(ctx context.Context, path string, query url.Values) (*http.Response, error) {
	// The host's name is for the header alone.
	u := url.URL{Scheme: "http", Host: "docker.example.com", Path: path, RawQuery: query.Encode()}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nil, err
	}
	resp, err := a.http.Do(req)
	if err != nil {
		if u := (*url.Error)(nil); errors.As(err, &u) {
			err = u.Err // its address says nothing
		}
		return nil, fmt.Errorf("asking the Engine for %s: %w", path, err)
	}
	if resp.StatusCode == http.StatusOK {
		return resp, nil
	}
	_ = resp.Body.Close()
	if resp.StatusCode == http.StatusNotFound {
		return nil, errGone
	}
	return nil, fmt.Errorf("asking the Engine for %s: it answers %d", path, resp.StatusCode)
}

// clock asks the Engine what time it is, to the second that has begun.
func (a *engineClient) clock(ctx context.Context) (time.Time, error) {
	resp, err := a.get(ctx, "/_ping", nil)
	if err != nil {
		return time.Time{}, err
	}
	drainBody(resp)
	a.podman = strings.HasPrefix(resp.Header.Get("Server"), "Libpod/")
	return dateOf(resp), nil
}

// drainBody reads the end of an answer, so that its connection serves again.
func drainBody(resp *http.Response) {
	_, _ = io.CopyN(io.Discard, resp.Body, 4<<10)
	_ = resp.Body.Close()
}

func dateOf(resp *http.Response) time.Time {
	if t, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		return t
	}
	return time.Now().Truncate(time.Second)
}

// formatTimestamp is a time as the Engine takes it in since and until, which are both inclusive.
func formatTimestamp(nano int64) string {
	nano = max(nano, 0)
	return fmt.Sprintf("%d.%09d", nano/int64(time.Second), nano%int64(time.Second))
}

// inspect tells of a container. The error is errGone when there is none.
func (a *engineClient) inspect(ctx context.Context, id string) (*inspection, error) {
	resp, err := a.get(ctx, "/containers/"+id+"/json", nil)
	if err != nil {
		return nil, err
	}
	defer drainBody(resp)
	return readInspection(newScanner(resp.Body, maxInspection), a.seed)
}

// inspectImage tells of an image. The error is errGone when there is none.
func (a *engineClient) inspectImage(ctx context.Context, name string) (*imageInfo, error) {
	resp, err := a.get(ctx, "/images/"+name+"/json", nil)
	if err != nil {
		return nil, err
	}
	defer drainBody(resp)
	return readImageInfo(newScanner(resp.Body, maxInspection))
}

// list tells of all containers, and when that was.
func (a *engineClient) list(ctx context.Context) ([]listedContainer, time.Time, error) {
	resp, err := a.get(ctx, "/containers/json", url.Values{"all": {strconv.FormatBool(true)}})
	if err != nil {
		return nil, time.Time{}, err
	}
	defer drainBody(resp)
	all, err := readList(newScanner(resp.Body, maxList), maxContainers)
	return all, dateOf(resp), err
}
