package world

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// An Interceptor sees a request before the registry does, and reports whether it has answered it.
type Interceptor func(w http.ResponseWriter, req *http.Request) bool

// Intercept adds a fault, which the log calls "the registry WHAT". Earlier faults see a request first.
func (r *Registry) Intercept(what string, f Interceptor) (undo func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.faults = append(r.faults, &f)
	return r.w.fault("the registry "+what, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.faults = slices.DeleteFunc(r.faults, func(other *Interceptor) bool { return other == &f })
	})
}

// Fail answers all new requests with a status, and an error in the format of registries.
func (r *Registry) Fail(status int) (undo func()) {
	return r.Intercept(fmt.Sprint("answers ", status), func(w http.ResponseWriter, req *http.Request) bool {
		writeError(w, req, status)
		return true
	})
}

// Delay makes each new request wait for its answer.
func (r *Registry) Delay(d time.Duration) (undo func()) {
	return r.Intercept(fmt.Sprint("answers after ", d), func(_ http.ResponseWriter, req *http.Request) bool {
		return !retry.Sleep(req.Context(), d)
	})
}

// Silence accepts new requests, but answers them only after undo. To stall handshakes and running downloads too,
// freeze the registry's Host.
func (r *Registry) Silence() (undo func()) {
	over := make(chan struct{})
	remove := r.Intercept("is silent", func(_ http.ResponseWriter, req *http.Request) bool {
		select {
		case <-over:
			return false
		case <-req.Context().Done():
			return true
		}
	})
	return sync.OnceFunc(func() {
		remove()
		close(over)
	})
}

// IgnoreRanges answers requests for a range with the whole blob.
func (r *Registry) IgnoreRanges() (undo func()) {
	return r.Intercept("ignores ranges", func(_ http.ResponseWriter, req *http.Request) bool {
		req.Header.Del("Range")
		return false
	})
}

// Throttle limits each connection, as object storage does. It replaces the link of the registry's Host.
func (r *Registry) Throttle(bytesPerSecond float64) (undo func()) {
	link := registryLink()
	link.ConnBandwidth = bytesPerSecond
	r.Host.SetLink(link)
	what := fmt.Sprintf("the registry sends %.0f bytes a second on each connection", bytesPerSecond)
	return r.w.fault(what, func() { r.Host.SetLink(registryLink()) })
}

// LimitLink sets the bandwidth that all connections share. It replaces the link of the registry's Host.
func (r *Registry) LimitLink(bytesPerSecond float64) {
	r.w.Logf("the registry has a link of %.0f bytes a second", bytesPerSecond)
	link := registryLink()
	link.Bandwidth = bytesPerSecond
	r.Host.SetLink(link)
}
