package mirror

import (
	"context"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// Audience describes who can download an image from its registry.
type Audience int

// Values of Audience.
const (
	AudienceUnknown Audience = iota // it is not known whether the image needs a login
	AudiencePublic
	AudienceIntranet      // no login needed, but the registry is on an intranet
	AudienceAuthenticated // a login is required
)

// Visibility is the eventual result of checking who can download a repository, such as everyone or only users with a
// login. The check runs in the background, so that pulls do not wait for it.
type Visibility struct {
	resolved chan struct{}

	// host and authorize are set only if this node has a login for the registry. host is the registry. authorize
	// reports whether neighbours may be queried for a blob that may require the login.
	host      string
	authorize func(context.Context, blobAccess) (*permitOffer, bool)

	// isPrivate reports whether the registry has identified itself as part of a private dockchain network. It may be
	// nil.
	isPrivate func() bool
	// isWithheld reports whether neighbours must not be asked for a blob, because members would send it on the permit
	// of another repository. It may be nil.
	isWithheld func(digest.Digest) bool
	// takeSample requests a sample of a layer from the repository, and returns nil on failure. It may be nil.
	takeSample func(context.Context, image.Descriptor) *sample

	mu        sync.Mutex
	audience  Audience
	callbacks []func(Audience)
}

// blobAccess is the input for deciding whether nearby nodes may be asked for a blob. They are asked for manifests and
// indexes of private images only while the registry is down.
type blobAccess struct {
	blob         image.Descriptor
	isDocument   bool
	upstreamDown bool // the registry is known to be unreachable
	scope        neighbourScope
}

// NewVisibility returns a pending result for a check of who can download a repository. [Visibility.Resolve] completes
// it.
func NewVisibility() *Visibility { return &Visibility{resolved: make(chan struct{})} }

// KnownVisibility returns a completed Visibility, for a repository that is already known to be downloadable by g.
func KnownVisibility(g Audience) *Visibility {
	o := NewVisibility()
	o.Resolve(g)
	return o
}

// Resolve records g as the answer to who can download the repository, and runs the callbacks that wait for it. It must
// be called only once.
func (o *Visibility) Resolve(g Audience) {
	o.mu.Lock()
	o.audience = g
	then := o.callbacks
	o.callbacks = nil
	close(o.resolved)
	o.mu.Unlock()
	for _, f := range then {
		f(o.unlessPrivate(g))
	}
}

// current returns who can download the repository, without waiting for the background check. It is AudienceUnknown
// until the check ends.
func (o *Visibility) current() Audience {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.unlessPrivate(o.audience)
}

// unlessPrivate returns g, who can download the repository, or AudienceUnknown if the registry belongs to a private
// network, whose content must not be shared. The registry reveals that in its response headers, possibly after
// Resolve.
func (o *Visibility) unlessPrivate(g Audience) Audience {
	if o.isPrivateNetwork() {
		return AudienceUnknown
	}
	return g
}

func (o *Visibility) isPrivateNetwork() bool { return o.isPrivate != nil && o.isPrivate() }

// MayQuery reports whether nearby nodes may be asked for the repository's blobs. That is allowed even before the
// repository is known to be public, because a query reveals only a digest.
func (o *Visibility) MayQuery() bool {
	return o.current() != AudienceAuthenticated && !o.isPrivateNetwork()
}

// mayQueryBlob reports whether nearby nodes may be asked for the blob in q. If the blob needs a login, it also
// returns the permit that members need.
func (o *Visibility) mayQueryBlob(ctx context.Context, q blobAccess) (*permitOffer, bool) {
	if o.isWithheld != nil && o.isWithheld(q.blob.Digest) {
		return nil, false
	}
	if o.authorize == nil || o.isPrivateNetwork() {
		return nil, o.MayQuery()
	}
	return o.authorize(ctx, q)
}

// wait waits up to timeout for the background check of who can download the repository, and returns its result. That
// is AudienceUnknown if the check has not finished.
func (o *Visibility) wait(ctx context.Context, timeout time.Duration) Audience {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	select {
	case <-o.resolved:
	case <-ctx.Done():
	}
	return o.current()
}

// allows reports whether the repository's blobs may be served to a nearby node. inside says whether that node is on
// the registry's intranet. It waits up to timeout for the check of whether the repository is public.
func (o *Visibility) allows(ctx context.Context, timeout time.Duration, inside bool) bool {
	given := o.wait(ctx, timeout)
	return given == AudiencePublic || given == AudienceIntranet && inside
}

// whenKnown calls f with the result of the check of who can download the repository. It does so when the check ends,
// or immediately if it has ended.
func (o *Visibility) whenKnown(f func(Audience)) {
	o.mu.Lock()
	known := false
	select {
	case <-o.resolved:
		known = true
	default:
		o.callbacks = append(o.callbacks, f)
	}
	given := o.unlessPrivate(o.audience)
	o.mu.Unlock()
	if known {
		f(given)
	}
}
