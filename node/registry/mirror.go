package registry

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
)

// isMirrorClient tells whether a client has this node as a mirror, and goes on to the registry
// itself where it is refused: with ?ns=, or by a listener of its own. Podman's names,
// HOST/REPO, are also those of people who ask this node for itself. Where setup --strict
// wrote the configuration, containerd says that it asks nobody else.
func (ex *requestState) isMirrorClient() bool {
	return (ex.ns != "" || ex.host != "") && ex.req.Header.Get("Dockchain-Only") == ""
}

// notFoundCodes are the codes for what is not here.
var notFoundCodes = map[string]string{"manifests": "MANIFEST_UNKNOWN", "blobs": "BLOB_UNKNOWN"}

// fallbackError makes a refusal one with which clients go on to the registry at once, and
// tell what that one says. That is 404:
//
//   - containerd asks the next host after any error, but tries 408 and 429 six times, and
//     in the end tells the first error that was no 404 (remotes/docker/resolver.go);
//   - docker goes on with the registry after any error, but waits 75 seconds after one of
//     5xx for a layer (distribution/errors.go, retryOnError).
//
// That a registry cannot be reached stays 502 for manifests: it is not to read as if there
// was no such image. What the user's own rules refuse stays refused, with the reason.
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

// retryAfter is how many seconds a client waits that was told 429. Podman waits as long
// five times, and only then goes on from a manifest to the registry itself.
func (ex *requestState) retryAfter() string {
	if verb, _, _, _ := parsePath(ex.req.URL.Path); verb == "manifests" && ex.repo.owner == ownUpstream {
		return "0"
	}
	return "5"
}

// errSlow sends a client on to the registry itself.
var errSlow = newError(http.StatusGatewayTimeout, "UNKNOWN", "the registry did not answer this node in time")

// errBroken sends a client on that got a part of a blob and was cut.
var errBroken = newError(http.StatusBadGateway, "UNKNOWN", "the registry broke off the transfer a moment ago")

// slowHosts tracks registries that timed out recently.
type slowHosts struct {
	mu           sync.Mutex
	stalledSince *cache.LRU[string, time.Time] // time of the last timeout
	lastByte     *cache.LRU[string, time.Time] // time of the last byte received
}

func newSlowHosts() *slowHosts {
	return &slowHosts{
		stalledSince: cache.New[string, time.Time](maxHosts),
		lastByte:     cache.New[string, time.Time](maxHosts),
	}
}

const (
	// slowHostTTL is how long clients wait less for such a registry: a pull has many requests.
	slowHostTTL = time.Minute
	maxHosts    = 1000
)

func (s *slowHosts) isSlow(host string, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, ok := s.stalledSince.Peek(host)
	return ok && now.Sub(at) < slowHostTTL
}

// recordTimeout notes that a request waited in vain, unless others got something meanwhile.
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

// idleTimer is how long the client of a mirror waits for the next byte, before it is sent
// on or cut, for it can ask elsewhere. Nil: it has nobody else.
type idleTimer struct {
	r     *Registry
	host  string
	first time.Duration
	timer *time.Timer

	mu       sync.Mutex
	content  unverifiedBlob // nil: nothing is known of what is on its way
	received int64          // of it, when it was looked at last
}

// unverifiedBlob is a blob of which something comes that clients may not see yet, as nobody vouches
// for it.
type unverifiedBlob interface {
	Unseen() int64
	// Await waits until something can be read.
	Await(ctx context.Context) error
}

// watch has the patience last as long as something comes.
func (p *idleTimer) watch(c io.ReadSeeker) {
	if p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.content, _ = c.(unverifiedBlob)
	}
}

// grew reports whether something came since it was looked at last.
func (p *idleTimer) grew() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.content == nil {
		return false
	}
	before := p.received
	p.received = p.content.Unseen()
	return p.received > before
}

// newIdleTimer begins to wait for what a request asks for.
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
		r.slowHosts.recordTimeout(p.host, r.Now(), first)
		cancel(errSlow)
	})
	return p
}

// restart begins anew to wait, several times as long as usual.
func (p *idleTimer) restart(times time.Duration) {
	if p != nil {
		p.timer.Reset(times * p.first)
	}
}

// onData says that something is here.
func (p *idleTimer) onData() {
	if p != nil {
		p.timer.Stop()
		p.r.slowHosts.recordProgress(p.host, p.r.Now())
	}
}

// stop ends all waiting. The request's context goes on.
func (p *idleTimer) stop() {
	if p != nil {
		p.timer.Stop()
	}
}
