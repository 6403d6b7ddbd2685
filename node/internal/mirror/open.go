package mirror

import (
	"context"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/image"
)

// Given is to whom a registry gives something.
type Given int

// To whom it does.
const (
	ToUnknown Given = iota // nobody can tell now
	ToAnybody
	ToInner   // to anybody who can reach it, and that is not everybody
	ToMembers // who log in
)

// Openness tells to whom a registry gives something, as soon as that is known: pulls do not wait
// for it.
type Openness struct {
	settled chan struct{}

	// Where this node has a login for the registry, they tell that registry, and whether neighbours may be
	// asked for something of it that everybody may not have.
	host   string
	mayAsk func(context.Context, blobQuestion) bool

	// isPrivate reports whether the registry has turned out to be that of a private network; nil: it cannot.
	isPrivate func() bool

	mu    sync.Mutex
	given Given
	then  []func(Given)
}

// blobQuestion is whether a blob may be had. A document comes from its registry, as long as that answers.
type blobQuestion struct {
	blob       image.Descriptor
	isDocument bool
	isAway     bool // the registry was found to be
}

// NewOpenness knows nothing before Settle.
func NewOpenness() *Openness { return &Openness{settled: make(chan struct{})} }

// Settled is an Openness that is known.
func Settled(g Given) *Openness {
	o := NewOpenness()
	o.Settle(g)
	return o
}

// Settle says it, once.
func (o *Openness) Settle(g Given) {
	o.mu.Lock()
	o.given = g
	then := o.then
	o.then = nil
	close(o.settled)
	o.mu.Unlock()
	for _, f := range then {
		f(o.unlessPrivate(g))
	}
}

// now is what is known.
func (o *Openness) now() Given {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.unlessPrivate(o.given)
}

// unlessPrivate gives nothing of a private network. Its registry says so before the first byte, and that may be after
// Settle.
func (o *Openness) unlessPrivate(g Given) Given {
	if o.keepsAll() {
		return ToUnknown
	}
	return g
}

func (o *Openness) keepsAll() bool { return o.isPrivate != nil && o.isPrivate() }

// MayAsk reports whether neighbours are asked for it: also where nobody can tell now, for that
// gives nothing away but a hash.
func (o *Openness) MayAsk() bool { return o.now() != ToMembers && !o.keepsAll() }

// asks reports whether neighbours are asked for a blob.
func (o *Openness) asks(ctx context.Context, q blobQuestion) bool {
	if o.mayAsk == nil || o.keepsAll() {
		return o.MayAsk()
	}
	return o.mayAsk(ctx, q)
}

// wait is what is known after a moment.
func (o *Openness) wait(ctx context.Context, within time.Duration) Given {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	select {
	case <-o.settled:
	case <-ctx.Done():
	}
	return o.now()
}

// isOpen tells whether a neighbour may have it, or one from inside the network of its registry. It
// waits a moment for what is about to be known.
func (o *Openness) isOpen(ctx context.Context, within time.Duration, inside bool) bool {
	given := o.wait(ctx, within)
	return given == ToAnybody || given == ToInner && inside
}

// whenKnown does something once it is known to whom a registry gives.
func (o *Openness) whenKnown(f func(Given)) {
	o.mu.Lock()
	known := false
	select {
	case <-o.settled:
		known = true
	default:
		o.then = append(o.then, f)
	}
	given := o.unlessPrivate(o.given)
	o.mu.Unlock()
	if known {
		f(given)
	}
}
