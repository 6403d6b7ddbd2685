package robustness

import (
	"net/http"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

const (
	connectionRate = 4e6 / scale // bytes a second
	linkRate       = 8e6 / scale
	shortOutage    = 8 * time.Second
)

var registryKinds = []struct {
	name      string
	configure func(*world.Registry)
}{
	{"throttled", func(r *world.Registry) { r.Throttle(connectionRate) }},
	{"redirecting", func(r *world.Registry) {
		r.Throttle(connectionRate)
		r.UseStorage(3 * time.Second)
	}},
	{"full-link", func(r *world.Registry) { r.LimitLink(linkRate) }},
	{"no-ranges", func(r *world.Registry) {
		r.Throttle(connectionRate)
		r.IgnoreRanges()
	}},
	{"proxy", func(r *world.Registry) { r.UseOrigin(linkRate, 0) }},
	{"slow-proxy", func(r *world.Registry) { r.UseOrigin(linkRate, 14*time.Second) }},
}

// An injector starts the same fault each time it is called.
type injector func() (undo func())

func (r *run) pickInjector(c comparison, usesTokens bool) injector {
	layer := world.RequestFor(fixture.LargestBlob(c.image.Layout))
	duringDownload := func(f func()) (undo func()) { return c.registry.AfterRequest(layer, time.Second, f) }
	kind, nth := pick(r, world.TagRequest, world.ManifestRequest, layer), int64(1)
	switch n := r.dice.IntN(10); {
	case n == 0:
		return func() func() { return func() {} }
	case n == 1:
		return func() func() {
			return duringDownload(func() { time.AfterFunc(shortOutage, c.registry.Fail(http.StatusServiceUnavailable)) })
		}
	case n == 2 && usesTokens:
		return func() func() {
			r.w.RotatePasswords()
			return duringDownload(c.registry.ExpireTokens)
		}
	case n <= 4 && usesTokens:
		kind = world.TokenRequest
	case n >= 8: // a request to storage, or on an extra connection
		kind, nth = layer, 2+r.dice.Int64N(3)
	}
	fault := r.pickRequestFault(401, 403, 404, 408, 429, 500, 502, 503, 504)
	return func() func() { return c.registry.BreakRequest(kind, nth, fault) }
}
