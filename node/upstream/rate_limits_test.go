package upstream

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// clock is a time that passes when somebody waits.
type clock struct {
	mu  sync.Mutex
	now time.Time
}

func newClock() *clock { return &clock{now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)} }

func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *clock) pass(_ context.Context, d time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
	return true
}

// A rate limit delays only the requests that it covers.
func TestRateLimitScope(t *testing.T) {
	t.Parallel()
	var limited atomic.Value // of METHOD PATH
	limited.Store("nothing")
	var asked atomic.Int32
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.Method+" "+r.URL.Path, limited.Load().(string)) {
			asked.Add(1)
			w.Header().Set("Retry-After", "21600")
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		if strings.Contains(r.URL.Path, "/blobs/") {
			fmt.Fprint(w, "content")
			return
		}
		giveManifest(w)
	})
	for what, blocks := range map[string]string{ // what of: manifest, another repository's, a third one's, HEAD, layer
		"GET /v2/org/":          "10001", // one repository is limited,
		"GET /v2/":              "11101", // everything but HEAD,
		"manifests/":            "11110",
		"HEAD /v2/org/app/mani": "00010",
	} {
		clock := newClock()
		c := newClient(t, Config{Now: clock.Now})
		limited.Store(what)
		var got string
		note := func(err error) {
			if err != nil && !errors.Is(err, api.ErrRegistryRateLimited) {
				t.Errorf("%s: %v", what, err)
			}
			got += strconv.Itoa(map[bool]int{true: 1}[err != nil])
		}
		for _, repo := range []string{"org/app", "other/app", "third/app"} {
			_, _, err := c.Manifest(t.Context(), Ref{Host: ref.Host, Repo: repo, Tag: "1"})
			note(err)
		}
		_, err := c.Head(t.Context(), ref)
		note(err)
		body, err := c.Blob(t.Context(), ref, digest.FromString("content"), 0, 7)
		note(err)
		if err == nil {
			body.Close()
		}
		if got != blocks {
			t.Errorf("%s is limited: %s, want %s", what, got, blocks)
		}
	}
	// Where two repositories are limited, a third is not tried.
	limited.Store("GET")
	asked.Store(0)
	c := newClient(t, Config{})
	for i := range 10 {
		_, _, _ = c.Manifest(t.Context(), Ref{Host: ref.Host, Repo: "r" + strconv.Itoa(i), Tag: "1"})
	}
	if n := asked.Load(); n != 2 {
		t.Errorf("%d repositories were tried", n)
	}
}

// A short rate limit is waited out, in every header format.
func TestShortLimitIsWaitedOut(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		code   int
		header string
		value  func(now time.Time) string
		waits  time.Duration // 0: the error is passed on
		until  time.Duration
	}{
		"seconds":             {429, "Retry-After", func(time.Time) string { return "3" }, 3 * time.Second, 0},
		"a date":              {429, "Retry-After", func(now time.Time) string { return now.Add(4 * time.Second).Format(http.TimeFormat) }, 4 * time.Second, 0},
		"unix time":           {429, "Retry-After", func(now time.Time) string { return strconv.FormatInt(now.Unix()+5, 10) }, 5 * time.Second, 0},
		"Docker Hub's":        {429, "X-Retry-After", func(now time.Time) string { return strconv.FormatInt(now.Unix()+5, 10) }, 5 * time.Second, 0},
		"a server that is up": {503, "Retry-After", func(time.Time) string { return "2" }, 2 * time.Second, 0},
		"a long one":          {429, "Retry-After", func(time.Time) string { return "60" }, 0, time.Minute},
		"not understood":      {429, "Retry-After", func(time.Time) string { return "soon" }, 0, time.Minute},
		"for ever":            {429, "Retry-After", func(time.Time) string { return "99999999" }, 0, maxWait},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clock := newClock()
			begin := clock.Now()
			there := begin.Add(time.Hour) // its clock is another
			ref := serve(t, func(w http.ResponseWriter, _ *http.Request) {
				if clock.Now().Sub(begin) >= max(tt.waits, time.Second) {
					giveManifest(w)
					return
				}
				w.Header().Set("Date", there.Format(http.TimeFormat))
				w.Header().Set(tt.header, tt.value(there))
				w.WriteHeader(tt.code)
			})
			c := newClient(t, Config{Now: clock.Now})
			c.pause = clock.pass
			_, _, err := c.Manifest(t.Context(), ref)
			var re *RateError
			switch {
			case tt.waits > 0 && (err != nil || clock.Now().Sub(begin) != tt.waits):
				t.Errorf("after %v: %v", clock.Now().Sub(begin), err)
			case tt.waits == 0 && (!errors.As(err, &re) || !re.Until.Equal(begin.Add(tt.until))):
				t.Errorf("%v", err)
			}
		})
	}
}

// A new login lifts a rate limit at once.
func TestNewLoginEndsALimit(t *testing.T) {
	t.Parallel()
	var host string
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/token":
			user, _, _ := r.BasicAuth()
			fmt.Fprintf(w, `{"token":"t%s"}`, user)
		case r.Header.Get("Authorization") == "":
			w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+host+`/token"`)
			w.WriteHeader(http.StatusUnauthorized)
		case r.Header.Get("Authorization") == "Bearer t":
			w.WriteHeader(http.StatusTooManyRequests)
		default:
			giveManifest(w)
		}
	})
	host = ref.Host
	var left []login.Secret
	c := newClient(t, Config{Logins: func(_, _ string) ([]login.Secret, error) { return left, nil }})
	for range 2 {
		if _, _, err := c.Manifest(t.Context(), ref); !errors.Is(err, api.ErrRegistryRateLimited) {
			t.Fatalf("anonymous: %v", err)
		}
	}
	left = []login.Secret{{User: "alice", Password: "a"}}
	if _, _, err := c.Manifest(t.Context(), ref); err != nil {
		t.Errorf("logged in: %v", err)
	}
}

func TestBackoffWithoutRetryAfter(t *testing.T) {
	t.Parallel()
	var isOver atomic.Bool
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if isOver.Load() || strings.Contains(r.URL.Path, "/free/") {
			giveManifest(w)
			return
		}
		w.WriteHeader(http.StatusTooManyRequests)
	})
	clock := newClock()
	c := newClient(t, Config{Now: clock.Now})
	pause := func(repo string) time.Duration {
		_, _, err := c.Manifest(t.Context(), Ref{Host: ref.Host, Repo: repo, Tag: "1"})
		if limit, ok := errors.AsType[*RateError](err); ok {
			return limit.Until.Sub(clock.Now())
		} else if err != nil {
			t.Error(err)
		}
		return 0
	}
	want := func(repo string, seconds int) {
		t.Helper()
		if got, least := pause(repo), time.Duration(seconds)*time.Second; got < least || got > least*5/4 {
			t.Errorf("%s pauses for %v, want %v and jitter", repo, got, least)
		}
	}
	for _, seconds := range []int{1, 2, 4, 8, 16, 32, 48, 48} {
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() { want("a", seconds) })
		}
		wg.Wait()
		clock.pass(t.Context(), pause("a"))
	}
	want("a", 48)
	before := c.Stats().RateLimited
	for range 20 {
		want("b", 1)
		want("free", 0)
	}
	if n := c.Stats().RateLimited - before; n != 1+probeBurst {
		t.Errorf("%d requests were sent during one pause", n)
	}
	isOver.Store(true)
	want("a", 0)
	isOver.Store(false)
	want("a", 1)
	clock.pass(t.Context(), time.Hour)
	want("a", 1)
}
