package mirror

import (
	"context"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/image"
)

// Audience is to whom a registry gives something.
type Audience int

// To whom it does.
const (
	AudienceUnknown Audience = iota // nobody can tell now
	AudiencePublic
	AudienceIntranet      // to anybody who can reach it, and that is not everybody
	AudienceAuthenticated // who log in
)

// Visibility tells to whom a registry gives something, as soon as that is known: pulls do not wait
// for it.
type Visibility struct {
	resolved chan struct{}

	// Where this node has a login for the registry, they tell that registry, and whether neighbours may be
	// asked for something of it that everybody may not have.
	host      string
	authorize func(context.Context, blobAccess) bool

	// isPrivate reports whether the registry has turned out to be that of a private network; nil: it cannot.
	isPrivate func() bool

	mu        sync.Mutex
	audience  Audience
	callbacks []func(Audience)
}

// blobAccess is whether a blob may be had. A document comes from its registry, as long as that answers.
type blobAccess struct {
	blob         image.Descriptor
	isDocument   bool
	upstreamDown bool // the registry was found to be
}

// NewVisibility returns a Visibility that is not yet resolved.
func NewVisibility() *Visibility { return &Visibility{resolved: make(chan struct{})} }

// KnownVisibility is an Openness that is known.
func KnownVisibility(g Audience) *Visibility {
	o := NewVisibility()
	o.Resolve(g)
	return o
}

// Resolve says it, once.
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

// current is what is known.
func (o *Visibility) current() Audience {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.unlessPrivate(o.audience)
}

// unlessPrivate gives nothing of a private network. Its registry says so before the first byte, and that may be after
// Settle.
func (o *Visibility) unlessPrivate(g Audience) Audience {
	if o.isPrivateNetwork() {
		return AudienceUnknown
	}
	return g
}

func (o *Visibility) isPrivateNetwork() bool { return o.isPrivate != nil && o.isPrivate() }

// MayQuery reports whether neighbours are asked for it: also where nobody can tell now, for that
// gives nothing away but a hash.
func (o *Visibility) MayQuery() bool {
	return o.current() != AudienceAuthenticated && !o.isPrivateNetwork()
}

// mayQueryBlob reports whether neighbours are asked for a blob.
func (o *Visibility) mayQueryBlob(ctx context.Context, q blobAccess) bool {
	if o.authorize == nil || o.isPrivateNetwork() {
		return o.MayQuery()
	}
	return o.authorize(ctx, q)
}

// wait is what is known after a moment.
func (o *Visibility) wait(ctx context.Context, within time.Duration) Audience {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	select {
	case <-o.resolved:
	case <-ctx.Done():
	}
	return o.current()
}

// isPublic tells whether a neighbour may have it, or one from inside the network of its registry. It
// waits a moment for what is about to be known.
func (o *Visibility) allows(ctx context.Context, within time.Duration, inside bool) bool {
	given := o.wait(ctx, within)
	return given == AudiencePublic || given == AudienceIntranet && inside
}

// whenKnown does something once it is known to whom a registry gives.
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
