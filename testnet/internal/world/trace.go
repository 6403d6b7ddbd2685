package world

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// A Request is one that a registry, its token server or a guest host has received.
type Request struct{ Method, Host, Path, Query string }

func (r Request) String() string {
	return strings.TrimSpace(r.Method + " " + r.Host + r.Path + " " + r.Query)
}

// Trace calls do, and returns the requests that all registries and guest hosts have received meanwhile, in order.
func (w *World) Trace(do func()) []Request { return w.TraceBreaking(0, RequestFault{}, do) }

// TraceBreaking is like Trace, and applies a fault to the nth request, counted from 1. The fault may outlast do.
func (w *World) TraceBreaking(nth int, f RequestFault, do func()) []Request {
	var mu sync.Mutex
	var requests []Request
	record := func(req *http.Request) (n int) {
		query, _ := url.QueryUnescape(req.URL.RawQuery) // it is only shown
		r := Request{req.Method, req.Host, req.URL.Path, query}
		mu.Lock()
		defer mu.Unlock()
		requests = append(requests, r)
		w.Logf("  request %d: %s", len(requests), r)
		return len(requests)
	}
	for _, r := range w.registries {
		undo := r.Intercept(fmt.Sprint(r.Name, " is traced"), func(out http.ResponseWriter, req *http.Request) bool {
			if n := record(req); n != nth {
				return false
			}
			w.Logf("  request %d %s", nth, f.name)
			f.serve(out, req, withLength(r.handlerFor(req)))
			return true
		})
		defer undo()
	}
	do()
	mu.Lock()
	defer mu.Unlock()
	return slices.Clone(requests)
}

// withLength gives each body of h a Content-Length, so that [Cut] ends it halfway.
func withLength(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		whole := httptest.NewRecorder()
		h(whole, req)
		maps.Copy(w.Header(), whole.Header())
		if req.Method != http.MethodHead {
			w.Header().Set("Content-Length", strconv.Itoa(whole.Body.Len()))
		}
		w.WriteHeader(whole.Code)
		_, _ = whole.Body.WriteTo(w) // a fault may refuse it
	}
}
