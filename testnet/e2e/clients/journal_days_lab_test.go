//go:build e2e

package clients

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"
)

// shiftedEngine is a read-only proxy for the sandbox's Docker. It shifts Docker's times, so that days can pass quickly.
// It reads events only as fast as its client does, so a stalled client stalls Docker's listener too.
type shiftedEngine struct {
	socket string
	docker *http.Client

	mu     sync.Mutex
	shifts []clockShift
}

// clockShift is what the proxy adds to the real times after from.
type clockShift struct {
	from time.Time
	by   time.Duration
}

func newShiftedEngine(t *testing.T, now time.Time) *shiftedEngine {
	e := &shiftedEngine{socket: filepath.Join(t.TempDir(), "socket"), shifts: []clockShift{{by: time.Until(now)}}}
	e.docker = &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", "/run/docker.sock")
	}}}
	listener, err := net.Listen("unix", e.socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: e}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return e
}

func (e *shiftedEngine) now() time.Time { return e.shifted(time.Now()) }

func (e *shiftedEngine) setClock(to time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.shifts = append(e.shifts, clockShift{time.Now(), time.Until(to)})
}

func (e *shiftedEngine) shifted(at time.Time) time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	var by time.Duration
	for _, s := range e.shifts {
		if !at.Before(s.from) {
			by = s.by
		}
	}
	return at.Round(0).Add(by).UTC()
}

func (e *shiftedEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	target, isEvents := r.URL.RequestURI(), r.URL.Path == "/events"
	if isEvents {
		target = "/events?since=1"
	}
	resp, err := e.ask(r.Context(), http.MethodGet, target)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer resp.Body.Close()
	w.Header().Set("Date", e.now().Format(http.TimeFormat))
	w.WriteHeader(resp.StatusCode)
	if !isEvents {
		_, _ = io.Copy(w, resp.Body)
		return
	}
	since, _ := strconv.ParseFloat(r.FormValue("since"), 64)
	in := json.NewDecoder(resp.Body)
	in.UseNumber()
	for http.NewResponseController(w).Flush() == nil {
		var event map[string]any
		if in.Decode(&event) != nil {
			return
		}
		nano, _ := event["timeNano"].(json.Number).Int64()
		at := e.shifted(time.Unix(0, nano))
		event["time"], event["timeNano"] = at.Unix(), at.UnixNano()
		if float64(at.UnixNano())/1e9 >= since {
			_ = json.NewEncoder(w).Encode(event)
		}
	}
}

func (e *shiftedEngine) ask(ctx context.Context, method, target string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://docker.example.com"+target, nil)
	if err != nil {
		return nil, err
	}
	return e.docker.Do(req)
}

// flood makes Docker send count events, or fewer once it has dropped some: each of those takes it 100 ms.
func (e *shiftedEngine) flood(t *testing.T, image string, count int) {
	for slow := 0; count > 0 && slow < 5; count-- {
		began := time.Now()
		resp, err := e.ask(t.Context(), http.MethodPost, "/images/"+image+"/tag?repo=flood&tag=1")
		if err != nil {
			t.Fatal(err)
		}
		_ = resp.Body.Close()
		if slow++; time.Since(began) < 100*time.Millisecond {
			slow = 0
		}
	}
}
