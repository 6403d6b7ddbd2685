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

// errGone means that the container or image does not exist, or no longer does.
var errGone = errors.New("the Engine does not have it")

// engineClient is a minimal Docker API client. It sends only GET requests, so it works through a read-only socket
// proxy.
type engineClient struct {
	connected clockReading // taken before the event stream was requested

	http   *http.Client
	seed   maphash.Seed
	podman bool // whether the server is podman, not Docker; detected when its time is read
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

// get sends a GET request, and returns errGone for status 404. The caller must close the body. The Date header has the
// Engine's time.
func (a *engineClient) get(ctx context.Context, path string, query url.Values) (*http.Response, error) {
	// The host name is used only for the Host header.
	u := url.URL{Scheme: "http", Host: "docker.example.com", Path: path, RawQuery: query.Encode()}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nil, err
	}
	resp, err := a.http.Do(req)
	if err != nil {
		if u := (*url.Error)(nil); errors.As(err, &u) {
			err = u.Err // drop the dummy URL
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

// clock returns the Engine's current time, truncated to the second.
func (a *engineClient) clock(ctx context.Context) (time.Time, error) {
	resp, err := a.get(ctx, "/_ping", nil)
	if err != nil {
		return time.Time{}, err
	}
	drainBody(resp)
	a.podman = strings.HasPrefix(resp.Header.Get("Server"), "Libpod/")
	return dateOf(resp), nil
}

// drainBody drains and closes a response body, so that the connection can be reused.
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

// formatTimestamp formats Unix nanoseconds for the Engine's since and until parameters, which are both inclusive.
func formatTimestamp(nano int64) string {
	nano = max(nano, 0)
	return fmt.Sprintf("%d.%09d", nano/int64(time.Second), nano%int64(time.Second))
}

// inspect returns a container's details, or errGone.
func (a *engineClient) inspect(ctx context.Context, id string) (*inspection, error) {
	resp, err := a.get(ctx, "/containers/"+id+"/json", nil)
	if err != nil {
		return nil, err
	}
	defer drainBody(resp)
	return readInspection(resp.Body, a.seed)
}

// inspectImage returns an image's details, or errGone.
func (a *engineClient) inspectImage(ctx context.Context, name string) (*imageInfo, error) {
	resp, err := a.get(ctx, "/images/"+name+"/json", nil)
	if err != nil {
		return nil, err
	}
	defer drainBody(resp)
	return readImageInfo(resp.Body)
}

// list returns all containers, and the Engine's time of the response.
func (a *engineClient) list(ctx context.Context) ([]listedContainer, time.Time, error) {
	resp, err := a.get(ctx, "/containers/json", url.Values{"all": {strconv.FormatBool(true)}})
	if err != nil {
		return nil, time.Time{}, err
	}
	defer drainBody(resp)
	all, err := readList(resp.Body, maxContainers)
	return all, dateOf(resp), err
}

// listImages returns up to maxStoredNames images, and the Engine's time of the response.
func (a *engineClient) listImages(ctx context.Context) (all []*imageInfo, at time.Time, err error) {
	resp, err := a.get(ctx, "/images/json", nil)
	if err != nil {
		return nil, at, err
	}
	defer drainBody(resp)
	// The Date header has whole seconds. The local clock is more precise, if it agrees.
	if at = time.Now(); !at.Truncate(time.Second).Equal(dateOf(resp)) {
		at = dateOf(resp).Add(time.Second)
	}
	err = readArray(io.LimitReader(resp.Body, maxInspection), func(i imageJSON) {
		if len(all) < maxStoredNames {
			all = append(all, i.info())
		}
	})
	return all, at, err
}
