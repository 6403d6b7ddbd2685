package mirror

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// A Want is a blob that clients of this node want, and that is not here yet. Neighbours who
// want it too are told how far it is.
type Want struct {
	site *Site
	blob image.Descriptor       // its size is 0 where it is not known
	open *Openness              // who may have it from here
	part *transfers.PartialBlob // nil: it is read whole before it is kept

	silent int                 // neighbours in a row that gave nothing; only who asks looks at it
	away   bool                // the registry does not answer; the same
	lied   []peer.ID           // who gave wrong bytes of it for certain; the same
	misled []peer.ID           // who named one of them; the same
	gave   map[peer.ID]givenBy // since the blob began, or began anew; the same

	mu sync.Mutex
	claim
	by      peer.ID          // whom unproven bytes are said to come from
	vain    map[peer.ID]bool // neighbours who did not have what they offered
	changed chan struct{}    // closed and replaced when the claim changes
}

// claim is what neighbours are told of a blob that is wanted.
type claim struct {
	state   string  // isAsking, isComing, or isAway while it is taken from a neighbour
	from    peer.ID // that neighbour
	ended   bool
	failed  bool    // what is here of it came by another way, and is not this registry's to give
	at      int64   // how much was here when the asking began
	first   peer.ID // a neighbour who asks too, and goes first
	firstAt int64
}

// Want says that clients of this node want a blob, until End. Open tells to whom the registry
// gives it: neighbours get what it gives to anybody. The partial blob, which may be nil, is
// what they get of it meanwhile.
func (s *Site) Want(blob image.Descriptor, open *Openness, part *transfers.PartialBlob) *Want {
	w := &Want{site: s, blob: blob, open: open, part: part, claim: claim{state: isAway}, changed: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.wants[blob.Digest] == nil {
		s.wants[blob.Digest] = w
	}
	return w
}

// End ends it. What is here whole by then, neighbours can have from now on; those who ask before
// it is known whether everybody may have it wait for that, and do not ask the registry too.
func (w *Want) End() {
	w.change(func() { w.ended = true })
	forget := func() {
		w.site.mu.Lock()
		defer w.site.mu.Unlock()
		if w.site.wants[w.blob.Digest] == w {
			delete(w.site.wants, w.blob.Digest)
		}
	}
	if !w.isHere() {
		forget()
		return
	}
	w.open.whenKnown(func(to Given) {
		w.isGiven(to)
		forget()
	})
}

// Fails says, before End, that the blob did not come.
func (w *Want) Fails() { w.change(func() { w.failed = true }) }

// isHere reports whether it ended, and brought the blob.
func (w *Want) isHere() bool {
	w.mu.Lock()
	came := w.ended && !w.failed
	w.mu.Unlock()
	_, err := w.site.Blobs.Stat(w.blob.Digest)
	return came && err == nil
}

// isGiven notes that the blob is here, and to whom its registry gives it.
func (w *Want) isGiven(to Given) {
	w.site.shareAs(to, w.blob.Digest)
	if to == ToMembers {
		w.site.cameBehind(w.open.host, w.blob.Digest)
	}
}

// mayGive reports whether a neighbour may have what comes of the blob.
func (w *Want) mayGive(ctx context.Context, p peer.ID) bool {
	return w.site.mayHave(p, w.blob.Digest, w.open.host) || w.open.isOpen(ctx, w.site.cfg.AnswerWithin/2, w.site.isInside(p))
}

// came reports whether it ended, and is here for neighbours.
func (w *Want) came() bool {
	if !w.isHere() {
		return false
	}
	w.isGiven(w.open.now()) // who asked has found that out
	return true
}

func (s *Site) wanted(d digest.Digest) *Want {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.wants[d]
}

// change changes what neighbours are told, and wakes those who wait for that.
func (w *Want) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
	close(w.changed)
	w.changed = make(chan struct{})
}

// asks begins to ask neighbours for what is missing from a byte on.
func (w *Want) asks(at int64) {
	w.change(func() { w.claim = claim{state: isAsking, at: at} })
}

// follows notes from whom the blob is taken, and who is said to have given it to that one.
func (w *Want) follows(p, by peer.ID) {
	w.change(func() { w.state, w.from, w.by = isAway, p, cmp.Or(by, p) })
}

// brings has this node ask the registry, unless a neighbour who asks too goes first.
func (w *Want) brings() (first peer.ID) {
	w.change(func() {
		if first = w.first; first == "" {
			w.state = isComing
		}
	})
	return first
}

// hear is told that a neighbour asks too, and gives what it is to be told.
func (w *Want) hear(p peer.ID, at int64) seekAnswer {
	w.mu.Lock()
	defer w.mu.Unlock()
	other, otherAt := w.site.Net.ID(), w.at
	if w.first != "" {
		other, otherAt = w.first, w.firstAt
	}
	if w.state == isAsking && at != onlyAsks && !w.vain[p] && (w.blob.Size == 0 || at < w.blob.Size) && w.goesBefore(p, at, other, otherAt) && !w.site.people.isPassedOver(p, time.Now()) {
		w.first, w.firstAt = p, at
	}
	return seekAnswer{State: w.state, At: w.at}
}

// goesBefore reports whether, of two who ask at the same moment, it is the first who goes on:
// who has more of the blob, else whom a hash picks.
func (w *Want) goesBefore(p peer.ID, at int64, other peer.ID, otherAt int64) bool {
	if at != otherAt {
		return at > otherAt
	}
	return compare(w.blob.Digest, p, other) < 0
}

// compare orders peers for a blob, so that another one is first for each.
func compare(d digest.Digest, a, b peer.ID) int {
	of := func(p peer.ID) [sha256.Size]byte { return sha256.Sum256([]byte(string(p) + string(d))) }
	x, y := of(a), of(b)
	return cmp.Or(bytes.Compare(x[:], y[:]), cmp.Compare(a, b))
}
