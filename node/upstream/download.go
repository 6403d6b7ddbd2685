package upstream

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
)

const (
	// maxSmallBlob is the size up to which a blob is not worth a connection of its own.
	maxSmallBlob = 1 << 20
	// maxUnusable is how many storage addresses in a row may fail at their first reuse. After that, the registry's
	// addresses count as single-use, or as signed for one range.
	maxUnusable = 2
)

// A Download holds what the calls of [Client.BlobRange] for one blob share. It is safe for concurrent use.
type Download struct {
	Ref  Ref   // its Digest is the blob's
	Size int64 // of the whole blob, in bytes

	hasBegun atomic.Bool
	latency  atomic.Int64 // how long the first response took, in nanoseconds
	// These rate limits concern no other download: those of the storage address, and of a client's login.
	storageLimits, clientLimits rateLimits

	mu       sync.Mutex
	address  *storageAddress // may be nil
	renewed  chan struct{}   // closed once the request that replaces an expired address has ended; may be nil
	unusable int             // see maxUnusable
}

// A storageAddress is the target of a registry's redirect. It grants access to the blob, so it must not be logged.
type storageAddress struct {
	url       *url.URL
	scheme    string  // of the registry
	request   request // the one that was redirected, with its address guard and what it has sent
	identity  string  // the key of the only identity that may use it
	wasReused atomic.Bool
}

// A rangeCall is one call of [Client.BlobRange].
type rangeCall struct {
	*Download
	kind   bodyKind
	target *storageAddress // where the last response came from; nil without a redirect
	// isStorageLocked means that another host than the registry has asked for a login.
	isStorageLocked bool
}

// MaxConnections returns how many blobs or ranges may be open at one registry at once.
func (c *Client) MaxConnections() int { return min(c.cfg.PerHost, c.cfg.InAll) }

// BlobRange is like [Client.Blob], for a blob that is downloaded in many ranges. Concurrent ranges of a large blob use
// separate connections. If the registry redirects, later ranges go straight to that address until it fails. If the
// registry ignores or rejects ranges, isWhole is true and body is the entire blob. A request for all of the blob
// has no Range header, so that proxies can cache it.
func (c *Client) BlobRange(
	ctx context.Context, d *Download, from, to int64,
) (body io.ReadCloser, isWhole bool, err error) {
	release, err := c.acquireSlots(ctx, d.Ref)
	if err != nil {
		return nil, false, err
	}
	call, began := &rangeCall{Download: d, kind: d.nextKind()}, time.Now()
	res, err := c.sender().requestRange(ctx, call, from, to)
	if err != nil {
		release()
		return nil, false, err
	}
	d.latency.CompareAndSwap(0, int64(time.Since(began)))
	if isWhole = res.StatusCode == http.StatusOK && !d.isWhole(from, to); isWhole {
		from, to = 0, d.Size
	}
	res.Body = storageBody{res.Body, ctx, call}
	body, err = c.openBody(ctx, res, from, to, release)
	return body, isWhole, err
}

func (d *Download) isWhole(from, to int64) bool { return from == 0 && to == d.Size }

func (d *Download) nextKind() bodyKind {
	switch {
	case d.Size <= maxSmallBlob:
		return smallBody
	case d.hasBegun.Swap(true):
		return laterRange
	}
	return firstRange
}

// requestRange asks the saved storage address, and then the registry.
func (c *Client) requestRange(ctx context.Context, call *rangeCall, from, to int64) (*http.Response, error) {
	identity := login.Identity{Node: !c.anonymous, Client: c.identity.Client}.Key()
	for range 2 {
		a := call.addressFor(ctx, identity)
		if a == nil || call.isWhole(from, to) {
			break
		}
		v := a.request
		v.ctx, v.header, v.ranged, v.storage = ctx, rangeHeader(from, to), call, a
		res, err := v.doWithRetry()
		if err == nil && hasRange(res, from, to) {
			a.wasReused.Store(true)
			call.target = a
			c.trace.Add(v.sent | c.via(v.to))
			return c.checkPrivateHeader(call.Ref, res, nil)
		}
		discard(res)
		if errors.Is(err, api.ErrRegistryRateLimited) {
			return nil, err
		}
		renewed := make(chan struct{})
		if call.forget(a, err == nil, renewed) {
			defer close(renewed)
			break
		}
	}
	res, err := c.requestBlob(ctx, call.Ref, blobCall(call.Ref.Digest, call), from, to)
	if err != nil && call.isStorageLocked { // containerd gets a new address too
		res, err = c.requestBlob(ctx, call.Ref, blobCall(call.Ref.Digest, call), from, to)
	}
	if err == nil && call.target != nil && (hasRange(res, from, to) || call.isWhole(from, to)) {
		call.target.identity = identity
		call.save(call.target)
	}
	return res, err
}

// hasRange reports whether res is a partial response with the range [from, to).
func hasRange(res *http.Response, from, to int64) bool {
	at, ok := rangeStart(res.Header.Get("Content-Range"))
	return res.StatusCode == http.StatusPartialContent && ok && at == from && webPage(res) == nil &&
		(res.ContentLength < 0 || res.ContentLength >= to-from)
}

// addressFor returns the saved address, or nil. It waits while another request renews it.
func (d *Download) addressFor(ctx context.Context, identity string) *storageAddress {
	d.mu.Lock()
	renewed := d.renewed
	d.mu.Unlock()
	if renewed != nil {
		select {
		case <-renewed:
		case <-ctx.Done():
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.address == nil || d.address.identity != identity {
		return nil
	}
	return d.address
}

func (d *Download) save(a *storageAddress) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.unusable < maxUnusable && (d.address == nil || d.address.identity != a.identity) {
		d.address = a
	}
}

// forget stops using a. wasRejected means that it answered, but not with the range. It reports whether it was
// the first to do so. The caller then closes renewed, unless that is nil, once it has asked the registry.
func (d *Download) forget(a *storageAddress, wasRejected bool, renewed chan struct{}) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if a == nil || d.address != a {
		return false
	}
	d.address = nil
	if a.wasReused.Load() {
		d.unusable, d.renewed = 0, renewed
	} else if wasRejected {
		d.unusable++
	}
	return true
}

// A storageBody forgets its storage address if it breaks off. The registry may know a better one.
type storageBody struct {
	io.ReadCloser
	ctx  context.Context
	call *rangeCall
}

func (b storageBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && err != io.EOF && b.ctx.Err() == nil {
		b.call.forget(b.call.target, false, nil)
	}
	return n, err
}
