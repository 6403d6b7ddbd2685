package mirror

import (
	"net"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// headTTL is the longest gap between a client's HEAD and GET of a manifest for both to count as one pull.
	headTTL        = 5 * time.Second
	maxCachedHeads = 256
)

// headCache caches the results of HEAD requests for tags. Clients send a HEAD first, and then GET the manifest by tag
// or by the returned digest.
type headCache struct {
	mu  sync.Mutex
	all []headEntry // the cached HEAD results, oldest first
}

type headEntry struct {
	at     time.Time
	from   string
	client string
	ref    upstream.Ref
	got    transfers.Pulled
}

func (l *headCache) add(req transfers.PullRequest, ref upstream.Ref, got transfers.Pulled) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, headEntry{time.Now(), req.From, req.Client, ref, got})
	l.all = l.all[max(0, len(l.all)-maxCachedHeads):]
}

// take returns the result of a recent HEAD for ref from the same client and connection. It removes the entry, so that
// the next pull resolves the tag again.
func (l *headCache) take(req transfers.PullRequest, ref upstream.Ref) (got transfers.Pulled, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, was := range l.all {
		if was.from == req.From && was.client == req.Client && was.ref == ref && was.got.Stale.IsZero() && time.Since(was.at) < headTTL {
			l.all = append(l.all[:i:i], l.all[i+1:]...)
			return was.got, req.From != ""
		}
	}
	return got, false
}

// find returns the recent HEAD from which the client learned the digest in ref.
func (l *headCache) find(req transfers.PullRequest, ref upstream.Ref) (was headEntry, ok bool) {
	if ref.Digest == "" {
		return was, false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := len(l.all) - 1; i >= 0; i-- {
		was := l.all[i]
		if remoteHost(was.from) == remoteHost(req.From) && was.client == req.Client && was.ref.Name() == ref.Name() &&
			was.got.Root.Digest == ref.Digest && time.Since(was.at) < headTTL {
			return was, true
		}
	}
	return was, false
}

// remoteHost is the address that a connection comes from, without its port.
func remoteHost(from string) string {
	host, _, err := net.SplitHostPort(from)
	if err != nil {
		return from
	}
	return host
}
