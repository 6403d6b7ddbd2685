package upstream

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
)

// pausingRegistry serves a blob of two bytes. It pauses before the header and before each byte.
type pausingRegistry struct{ header, first, second time.Duration }

func (p pausingRegistry) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx := req.Context()
	if !retry.Sleep(ctx, p.header) {
		return nil, ctx.Err()
	}
	r, w := io.Pipe()
	go func() {
		for _, pause := range []time.Duration{p.first, p.second} {
			if retry.Sleep(ctx, pause) && ctx.Err() == nil {
				_, _ = w.Write([]byte{'x'})
			}
		}
		w.CloseWithError(ctx.Err())
	}()
	return &http.Response{StatusCode: http.StatusOK, Body: r, Request: req}, nil
}

func TestTimeouts(t *testing.T) {
	t.Parallel()
	const slow = 40 * time.Second
	for name, tc := range map[string]struct {
		stall    time.Duration
		registry pausingRegistry
		timeout  string // in the error; "" if the download succeeds
	}{
		"late header":       {0, pausingRegistry{header: slow}, ""},
		"late body":         {0, pausingRegistry{first: slow}, ""},
		"no answer":         {0, pausingRegistry{header: time.Hour}, "5m0s"},
		"pause in the body": {0, pausingRegistry{second: slow}, "30s"},
		"short stall":       {30 * time.Second, pausingRegistry{header: slow}, "30s"},
		"short stall, body": {time.Second, pausingRegistry{first: slow}, "1s"},
		"long stall":        {2 * time.Hour, pausingRegistry{time.Hour, time.Hour, time.Hour}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := New(Config{Stall: tc.stall, Transport: tc.registry, CertDirs: []string{}})
				defer c.Close()
				ref, err := ParseRef("registry.example/app:1")
				if err != nil {
					t.Fatal(err)
				}
				body, err := c.Blob(t.Context(), ref, digest.FromString("xx"), 0, 2)
				if err == nil {
					defer body.Close()
					_, err = io.ReadAll(body)
				}
				want := tc.timeout + " (to wait longer, raise stall"
				switch {
				case tc.timeout == "" && err != nil:
					t.Error(err)
				case tc.timeout != "" && (!IsAway(err) || !strings.Contains(err.Error(), want)):
					t.Errorf("got %v, want a timeout with %q", err, want)
				}
			})
		})
	}
}
