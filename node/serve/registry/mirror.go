package registry

import (
	"context"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// isMirrorClient reports whether the client uses this node as a mirror, and so can fall back to the upstream registry.
// Such clients send ?ns= or use a mirror listener. Podman cannot be recognized, because its HOST/REPO names look like
// direct pulls. After "setup --strict", containerd sends Dockchain-Only to say that it has no fallback.
func (ex *requestState) isMirrorClient() bool {
	return (ex.ns != "" || ex.host != "") && ex.req.Header.Get("Dockchain-Only") == ""
}

// registriesConfClients are the user agents of the clients that read registries.conf.
var registriesConfClients = []string{"containers", "libpod", "cri-o", "Buildah", "skopeo"}

// fallback says from where the client would ask the upstream registry. podman and ctr count as remote, because the
// node cannot see flags such as --tls-verify=false.
func (ex *requestState) fallback() access.Fallback {
	product, _, _ := strings.Cut(ex.req.UserAgent(), "/")
	switch {
	case slices.Contains(registriesConfClients, product): // they name the node even as a mirror
		return access.RemoteFallback
	case !ex.isMirrorClient():
		return access.NoFallback
	case product == "containerd":
		return access.RemoteFallback
	}
	if from, err := netip.ParseAddrPort(ex.req.RemoteAddr); err == nil && from.Addr().IsLoopback() {
		return access.LocalFallback
	}
	return access.RemoteFallback
}

// notFoundCodes maps endpoints to their OCI error codes for 404.
var notFoundCodes = map[string]string{"manifests": "MANIFEST_UNKNOWN", "blobs": "BLOB_UNKNOWN"}

// fallbackError converts e to 404 for mirror clients, so that they fall back to the upstream registry at once and
// report its error. Other statuses cause delays:
//
//   - containerd tries the next host after any error, but tries 408 and 429 six times, and finally reports the first
//     error that was not 404 (remotes/docker/resolver.go).
//   - docker falls back after any error, but waits 75 seconds after a 5xx for a layer (distribution/errors.go,
//     retryOnError).
//
// For manifests, an unreachable registry stays 502, so that it does not look like a missing image. Rejections by the
// user's rules keep their status and reason.
func (ex *requestState) fallbackError(e *Error) *Error {
	verb, _, _, _ := parsePath(ex.req.URL.Path)
	code := notFoundCodes[verb]
	switch {
	case !ex.isMirrorClient() || code == "" || e.Status == http.StatusBadRequest || e.verdict:
		return e
	case e.Status == http.StatusBadGateway && verb == "manifests":
		return e
	}
	return newError(http.StatusNotFound, code, "not from this node: "+e.Message)
}

// retryAfter returns the Retry-After seconds for a 429 response. It is 0 for upstream manifests, because podman waits
// that long five times before it falls back to the registry.
func (ex *requestState) retryAfter() string {
	if verb, _, _, _ := parsePath(ex.req.URL.Path); verb == "manifests" && ex.repo.owner == ownUpstream {
		return "0"
	}
	return "5"
}

// errSlow makes a mirror client fall back to the upstream registry after a timeout.
var errSlow = newError(http.StatusGatewayTimeout, "UNKNOWN", "the registry did not answer this node in time")

// errBroken makes a mirror client fall back to the upstream registry after its download of a blob was aborted.
var errBroken = newError(http.StatusBadGateway, "UNKNOWN", "the registry broke off the transfer a moment ago")

// slowHosts tracks registries that timed out recently.
type slowHosts struct {
	mu           sync.Mutex
	stalledSince *lru.LRU[string, time.Time] // when a request last timed out, by registry host
	lastByte     *lru.LRU[string, time.Time] // when data last arrived, by registry host
}

func newSlowHosts() *slowHosts {
	return &slowHosts{
		stalledSince: lru.New[string, time.Time](maxHosts),
		lastByte:     lru.New[string, time.Time](maxHosts),
	}
}

const (
	// slowHostTTL is how long a shorter timeout applies to a registry that timed out, so that a pull's many requests
	// do not each wait in full.
	slowHostTTL = time.Minute
	maxHosts    = 1000
)

func (s *slowHosts) isSlow(host string, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, ok := s.stalledSince.Peek(host)
	return ok && now.Sub(at) < slowHostTTL
}

// recordTimeout marks the registry host as slow after a request to it timed out. waited is how long that request
// waited. It does nothing if other requests received data from host during that time.
func (s *slowHosts) recordTimeout(host string, now time.Time, waited time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at, ok := s.lastByte.Peek(host); !ok || now.Sub(at) > waited {
		s.stalledSince.Set(host, now)
	}
}

func (s *slowHosts) recordProgress(host string, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stalledSince.Delete(host)
	s.lastByte.Set(host, now)
}

// idleTimer cancels a mirror client's request when no data arrives, so that the client falls back to the upstream
// registry. A nil timer, for clients without a fallback, does nothing.
type idleTimer struct {
	r     *Registry
	host  string
	first time.Duration
	timer *time.Timer

	mu       sync.Mutex
	content  unverifiedBlob // the blob being sent; nil if it does not report unverified data
	received int64          // bytes downloaded but held back for verification, as of the last check
}

// unverifiedBlob is a downloading blob that may hold data back from clients until it is verified.
type unverifiedBlob interface {
	Unseen() int64
	// Await waits until something can be read.
	Await(ctx context.Context) error
}

// watch keeps the timer from firing while c is receiving unverified data.
func (p *idleTimer) watch(c io.ReadSeeker) {
	if p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.content, _ = c.(unverifiedBlob)
	}
}

// grew reports whether more unverified data has arrived since the last call.
func (p *idleTimer) grew() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.content == nil {
		return false
	}
	before := p.received
	p.received = p.content.Unseen()
	return p.received > 0 && p.received != before // it falls when the download starts over after a mismatch
}

// newIdleTimer starts the idle timer for a request. It returns nil unless the client uses this node as a mirror.
func (r *Registry) newIdleTimer(x *requestState) *idleTimer {
	if !x.isMirrorClient() {
		return nil
	}
	ctx, cancel := context.WithCancelCause(x.req.Context())
	x.req = x.req.WithContext(ctx)
	p := &idleTimer{r: r, first: r.First}
	p.host, _, _ = strings.Cut(x.repo.name, "/")
	first := r.First
	if r.slowHosts.isSlow(p.host, r.Now()) {
		first /= 5
	}
	set := make(chan struct{})
	defer close(set)
	p.timer = time.AfterFunc(first, func() {
		<-set
		if p.grew() {
			p.timer.Reset(first)
			return
		}
		if r.AboutToServe != nil && r.AboutToServe(x.repo.name) {
			p.timer.Reset(time.Second)
			return
		}
		r.slowHosts.recordTimeout(p.host, r.Now(), first)
		cancel(errSlow)
	})
	return p
}

// restart resets the timer to fire after times × Config.First, the first-byte timeout. Despite its type, times is a
// plain factor.
func (p *idleTimer) restart(times time.Duration) {
	if p != nil {
		p.timer.Reset(times * p.first)
	}
}

// onData stops the timer and records that the upstream registry delivered data.
func (p *idleTimer) onData() {
	if p != nil {
		p.timer.Stop()
		p.r.slowHosts.recordProgress(p.host, p.r.Now())
	}
}

// stop stops the timer without cancelling the request.
func (p *idleTimer) stop() {
	if p != nil {
		p.timer.Stop()
	}
}
