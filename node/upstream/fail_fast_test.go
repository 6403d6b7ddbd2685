package upstream

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// Requests with Promptly fail at the first error. Others wait and retry.
func TestPromptly(t *testing.T) {
	t.Parallel()
	for name, code := range map[string]int{"busy": 503, "limited": 429, "broken": 500} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var asked atomic.Int32
			ref := serve(t, func(w http.ResponseWriter, _ *http.Request) {
				if asked.Add(1) == 1 {
					w.Header().Set("Retry-After", "1")
					w.WriteHeader(code)
					return
				}
				giveManifest(w)
			})
			clock := newClock()
			c := newClient(t, Config{Now: clock.Now})
			c.pause = clock.pass
			if _, _, err := c.Manifest(Promptly(t.Context()), ref); err == nil || IsAway(err) || asked.Load() != 1 {
				t.Errorf("promptly: %v after %d questions", err, asked.Load())
			}
			if _, _, err := c.Manifest(t.Context(), ref); err != nil {
				t.Errorf("patiently: %v", err)
			}
		})
	}
}

// IsAway is true only if the registry does not respond at all.
func TestIsAway(t *testing.T) {
	t.Parallel()
	closed := httptest.NewServer(nil)
	closed.Close()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = silent.Close() })
	for name, tt := range map[string]struct {
		host string
		away bool
	}{
		"refused": {closed.Listener.Addr().String(), true},
		"silent":  {silent.Addr().String(), true},
		"broken":  {serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(500) }).Host, false},
		"denied":  {serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(403) }).Host, false},
		"hung up": {serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }).Host, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var cfg Config
			if tt.away { // a registry that answers must not race with the timeout
				cfg.Stall = 50 * time.Millisecond
			}
			c := newClient(t, cfg)
			_, _, err := c.Manifest(t.Context(), Ref{Host: tt.host, Repo: "org/app", Tag: "1.0"})
			if err == nil || IsAway(err) != tt.away {
				t.Errorf("%v", err)
			}
		})
	}
}

// A broken token server is not reported as denied access.
func TestTokenServerOutOfOrder(t *testing.T) {
	t.Parallel()
	status := func(code int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
	}
	for name, tt := range map[string]struct {
		answer http.HandlerFunc // nil: it is down
		want   error
	}{
		"down":       {nil, api.ErrRegistryUnreachable},
		"broken":     {status(500), api.ErrRegistryUnreachable},
		"busy":       {status(503), api.ErrRegistryUnreachable},
		"moved away": {status(404), api.ErrRegistryUnreachable},
		"a web page": {func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") }, api.ErrRegistryUnreachable},
		"no token":   {func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }, api.ErrRegistryUnreachable},
		"in circles": {func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, r.URL.String(), http.StatusFound) }, api.ErrRegistryUnreachable},
		"refuses":    {status(401), api.ErrRegistryDenied},
		"forbids":    {status(403), api.ErrRegistryDenied},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tokens := httptest.NewServer(tt.answer)
			t.Cleanup(tokens.Close)
			if tt.answer == nil {
				tokens.Close()
			}
			ref := serve(t, func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("WWW-Authenticate", fmt.Sprintf(`Bearer realm="%s/token"`, tokens.URL))
				w.WriteHeader(http.StatusUnauthorized)
			})
			_, _, err := newClient(t, Config{}).Manifest(t.Context(), ref)
			if !errors.Is(err, tt.want) || errors.Is(err, api.ErrRegistryDenied) != (tt.want == api.ErrRegistryDenied) {
				t.Errorf("%v, want %v", err, tt.want)
			}
		})
	}
}
