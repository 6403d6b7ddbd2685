package upstream

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
)

// A reply comes after a delay. Status 0 is a success that breaks off.
type reply struct {
	status int
	after  time.Duration
}

// A scriptedRegistry gives its replies in turn, and repeats the last.
type scriptedRegistry struct {
	replies  []reply
	requests atomic.Int64
}

const emptyIndex = `{"schemaVersion":2,"mediaType":"application/vnd.oci.image.index.v1+json","manifests":[]}`

func (s *scriptedRegistry) RoundTrip(req *http.Request) (*http.Response, error) {
	r := s.replies[min(int(s.requests.Add(1)), len(s.replies))-1]
	if !retry.Sleep(req.Context(), r.after) {
		return nil, req.Context().Err()
	}
	res := &http.Response{StatusCode: r.status, Body: io.NopCloser(strings.NewReader(emptyIndex)), Request: req}
	res.Header = http.Header{"Location": {"https://storage.example/signed"}}
	if r.status == 0 {
		res.StatusCode, res.Body = http.StatusOK, io.NopCloser(iotest.ErrReader(io.ErrUnexpectedEOF))
	}
	return res, nil
}

func TestOneRetryRule(t *testing.T) {
	t.Parallel()
	const s, ms = time.Second, time.Millisecond
	ok, lost, busy := reply{200, 0}, reply{200, time.Hour}, reply{503, 0}
	for name, tc := range map[string]struct {
		replies  []reply
		fails    bool
		took     time.Duration
		requests int64
	}{
		"lost":                  {[]reply{lost, ok}, false, 3 * s, 2},
		"lost twice":            {[]reply{lost, lost, ok}, false, 33 * s, 3},
		"lost, then busy":       {[]reply{lost, busy, ok}, false, 6 * s, 3},
		"lost, then missing":    {[]reply{lost, {404, 0}}, true, 3 * s, 2},
		"slow to start":         {[]reply{{200, 20 * s}}, false, 20 * s, 2},
		"slow, and one at once": {[]reply{{200, 5 * s}, {429, 0}}, false, 5 * s, 2},
		"silent":                {[]reply{lost}, true, 5 * time.Minute, 4},
		"cut":                   {[]reply{{}, ok}, false, 200 * ms, 2},
		"busy four times":       {[]reply{busy, busy, busy, busy, ok}, false, 1600 * ms, 5},
		"down":                  {[]reply{busy}, true, 1600 * ms, 5},
		"slow to fail":          {[]reply{{504, 2 * s}}, true, 4200 * ms, 2},
	} {
		for _, kind := range []string{"manifest", "blob"} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					registry := &scriptedRegistry{replies: tc.replies}
					began := time.Now()
					err := getOne(t, New(Config{Transport: registry}), kind)
					if took, n := time.Since(began), registry.requests.Load(); (err != nil) != tc.fails || took != tc.took || n != tc.requests {
						t.Errorf("%v after %s and %d requests; want %+v", err, took, n, tc)
					}
				})
			})
		}
	}
}

func TestSlowMirrorGetsOneSecondRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		registry := &scriptedRegistry{replies: []reply{{200, 14 * time.Second}}}
		c := New(Config{Transport: registry})
		for range 5 {
			if err := getOne(t, c, "blob"); err != nil {
				t.Fatal(err)
			}
		}
		if n := registry.requests.Load(); n != 6 {
			t.Errorf("%d requests for 5 blobs, want 6", n)
		}
	})
}

func TestLostRequestToExpiredAddress(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		redirect, expired := reply{307, 0}, reply{403, 0}
		replies := []reply{redirect, {200, time.Hour}, expired, expired, expired, redirect, {200, 0}}
		began := time.Now()
		err := getOne(t, New(Config{Transport: &scriptedRegistry{replies: replies}}), "blob")
		if err != nil || time.Since(began) > 13*time.Second {
			t.Errorf("%v after %s", err, time.Since(began))
		}
	})
}

func getOne(t *testing.T, c *Client, kind string) (err error) {
	ref := Ref{Host: "registry.example", Repo: "app", Digest: digest.FromString(emptyIndex)}
	if kind == "manifest" {
		_, _, err = c.Manifest(t.Context(), ref)
	} else {
		_, err = c.Document(t.Context(), ref, ref.Digest, 1000)
	}
	return err
}
