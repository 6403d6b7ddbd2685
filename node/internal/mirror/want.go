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
	site       *Site
	blob       image.Descriptor       // its size is 0 where it is not known
	visibility *Visibility            // who may have it from here
	partial    *transfers.PartialBlob // nil: it is read whole before it is kept

	failures     int                      // neighbours in a row that gave nothing; only who asks looks at it
	upstreamDown bool                     // the registry does not answer; the same
	corruptPeers []peer.ID                // who gave wrong bytes of it for certain; the same
	misled       []peer.ID                // who named one of them; the same
	sources      map[peer.ID]contribution // since the blob began, or began anew; the same

	mu sync.Mutex
	wantStatus
	origin      peer.ID          // whom unproven bytes are said to come from
	failedPeers map[peer.ID]bool // neighbours who did not have what they offered
	changed     chan struct{}    // closed and replaced when the claim changes
}

// wantStatus is what neighbours are told of a blob that is wanted.
type wantStatus struct {
	state        string  // blobSeeking, blobDownloading, or blobAbsent while it is taken from a neighbour
	from         peer.ID // that neighbour
	ended        bool
	failed       bool    // what is here of it came by another way, and is not this registry's to give
	offset       int64   // how much was here when the asking began
	leader       peer.ID // a neighbour who asks too, and goes first
	leaderOffset int64
}

// Want says that clients of this node want a blob, until End. Open tells to whom the registry
// gives it: neighbours get what it gives to anybody. The partial blob, which may be nil, is
// what they get of it meanwhile.
func (s *Site) Want(blob image.Descriptor, open *Visibility, part *transfers.PartialBlob) *Want {
	w := &Want{site: s, blob: blob, visibility: open, partial: part, wantStatus: wantStatus{state: blobAbsent}, changed: make(chan struct{})}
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
	w.update(func() { w.ended = true })
	forget := func() {
		w.site.mu.Lock()
		defer w.site.mu.Unlock()
		if w.site.wants[w.blob.Digest] == w {
			delete(w.site.wants, w.blob.Digest)
		}
	}
	if !w.succeeded() {
		forget()
		return
	}
	w.visibility.whenKnown(func(to Audience) {
		w.onStored(to)
		forget()
	})
}

// Fail says, before End, that the blob did not come.
func (w *Want) Fail() { w.update(func() { w.failed = true }) }

// succeeded reports whether it ended, and brought the blob.
func (w *Want) succeeded() bool {
	w.mu.Lock()
	came := w.ended && !w.failed
	w.mu.Unlock()
	_, err := w.site.deps.Blobs.Stat(w.blob.Digest)
	return came && err == nil
}

// onStored notes that the blob is here, and to whom its registry gives it.
func (w *Want) onStored(to Audience) {
	w.site.shareAs(to, w.blob.Digest)
	if to == AudienceAuthenticated {
		w.site.markPrivate(w.visibility.host, w.blob.Digest)
	}
}

// mayServe reports whether a neighbour may have what comes of the blob.
func (w *Want) mayServe(ctx context.Context, p peer.ID) bool {
	return w.site.hasPermit(p, w.blob.Digest, w.visibility.host) || w.visibility.allows(ctx, w.site.cfg.AnswerWithin/2, w.site.isOnIntranet(p))
}

// isServable reports whether it ended, and is here for neighbours.
func (w *Want) isServable() bool {
	if !w.succeeded() {
		return false
	}
	w.onStored(w.visibility.current()) // who asked has found that out
	return true
}

func (s *Site) findWant(d digest.Digest) *Want {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.wants[d]
}

// update changes what neighbours are told, and wakes those who wait for that.
func (w *Want) update(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
	close(w.changed)
	w.changed = make(chan struct{})
}

// beginSeek begins to ask neighbours for what is missing from a byte on.
func (w *Want) beginSeek(at int64) {
	w.update(func() { w.wantStatus = wantStatus{state: blobSeeking, offset: at} })
}

// setSource notes from whom the blob is taken, and who is said to have given it to that one.
func (w *Want) setSource(p, by peer.ID) {
	w.update(func() { w.state, w.from, w.origin = blobAbsent, p, cmp.Or(by, p) })
}

// claimDownload has this node ask the registry, unless a neighbour who asks too goes first.
func (w *Want) claimDownload() (first peer.ID) {
	w.update(func() {
		if first = w.leader; first == "" {
			w.state = blobDownloading
		}
	})
	return first
}

// onPeerSeek is told that a neighbour asks too, and gives what it is to be told.
func (w *Want) onPeerSeek(p peer.ID, at int64) seekResponse {
	w.mu.Lock()
	defer w.mu.Unlock()
	other, otherAt := w.site.deps.Net.ID(), w.offset
	if w.leader != "" {
		other, otherAt = w.leader, w.leaderOffset
	}
	if w.state == blobSeeking && at != probeOffset && !w.failedPeers[p] && (w.blob.Size == 0 || at < w.blob.Size) && w.hasPriority(p, at, other, otherAt) && !w.site.health.isSkipped(p, time.Now()) {
		w.leader, w.leaderOffset = p, at
	}
	return seekResponse{State: w.state, Offset: w.offset}
}

// hasPriority reports whether, of two who ask at the same moment, it is the first who goes on:
// who has more of the blob, else whom a hash picks.
func (w *Want) hasPriority(p peer.ID, at int64, other peer.ID, otherAt int64) bool {
	if at != otherAt {
		return at > otherAt
	}
	return comparePeers(w.blob.Digest, p, other) < 0
}

// comparePeers orders peers for a blob, so that another one is first for each.
func comparePeers(d digest.Digest, a, b peer.ID) int {
	of := func(p peer.ID) [sha256.Size]byte { return sha256.Sum256([]byte(string(p) + string(d))) }
	x, y := of(a), of(b)
	return cmp.Or(bytes.Compare(x[:], y[:]), cmp.Compare(a, b))
}
