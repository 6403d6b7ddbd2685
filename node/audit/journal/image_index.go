package journal

import (
	"bytes"
	"context"
	"maps"
	"math"
	"sync"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// imageIndex connects entries that identify one image in different ways. An exec has the image's name but no digest,
// and the deletion of an image has only its ID. The index is updated on demand.
type imageIndex struct {
	mu     sync.Mutex
	next   uint64              // number of the first entry that events does not cover
	events map[runs.Event]bool // the distinct names, IDs and digests of entries about images
	// searches lets a query by digest, which may be paged or followed, read each entry only once.
	searches *lru.LRU[string, *containerSearch]
}

// maxSearches is the number of digests whose containers are remembered.
const maxSearches = 8

// relatedIDs holds Docker's IDs of an image and of its containers.
type relatedIDs struct{ images, containers map[string]bool }

// containerSearch holds what the entries before next say about one digest.
type containerSearch struct {
	relatedIDs
	next uint64
}

// imageNeedle is a substring of every entry about an image.
var imageNeedle = []byte(`"kind":"` + runs.Image + `"`)

// reset forgets everything, so that entries are read again.
func (x *imageIndex) reset() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.next, x.events, x.searches = 0, nil, nil
}

// relatedTo returns the IDs that belong to w's image. A name needs no containers, because all their entries have it.
func (j *Journal) relatedTo(ctx context.Context, w matcher) (relatedIDs, error) {
	x := &j.images
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.events == nil {
		x.events, x.searches = map[runs.Event]bool{}, lru.New[string, *containerSearch](maxSearches)
	}
	v := j.view()
	images, err := x.imageIDs(ctx, v, w)
	if err != nil || !w.byDigest() {
		return relatedIDs{images: images}, err
	}
	s, ok := x.searches.Get(w.Image)
	if !ok {
		s = &containerSearch{relatedIDs: relatedIDs{map[string]bool{}, map[string]bool{}}}
		x.searches.Set(w.Image, s)
	}
	err = s.update(ctx, v, w, images)
	return relatedIDs{maps.Clone(s.images), maps.Clone(s.containers)}, err
}

// imageIDs returns the IDs in the entries about w's image. The caller holds mu.
func (x *imageIndex) imageIDs(ctx context.Context, v *view, w matcher) (map[string]bool, error) {
	err := v.scan(ctx, &x.next, func(b []byte) bool { return bytes.Contains(b, imageNeedle) }, func(e runs.Event) {
		if e.Kind == runs.Image && e.ID != "" {
			x.events[runs.Event{Kind: e.Kind, ID: e.ID, Name: e.Name, Config: e.Config, Digest: e.Digest}] = true
		}
	})
	ids := map[string]bool{}
	for e := range x.events {
		if w.isImage(e) {
			ids[e.ID] = true
		}
	}
	return ids, err
}

// update finds the containers of w's image, which has the given IDs, in the entries that s has not read.
func (s *containerSearch) update(ctx context.Context, v *view, w matcher, images map[string]bool) error {
	for id := range images {
		if !s.images[id] { // a built image gets its digest when it is pushed, and may have run before
			s.images[id], s.next = true, 0
		}
		if w.needles != nil {
			w.needles = append(w.needles, []byte(id))
		}
	}
	return v.scan(ctx, &s.next, w.mayMatch, func(e runs.Event) {
		isOfImage := w.isImage(e) || (images[e.Config] && w.mayBeDigest(e, e.Image))
		if e.Kind == runs.Image || e.ID == "" || !isOfImage {
			return
		}
		s.containers[e.ID] = true
		if e.Config != "" {
			s.images[e.Config] = true
		}
	})
}

// addNeedles extends a matcher's prefilter to the entries with the IDs in r.
func (r relatedIDs) addNeedles(needles [][]byte) [][]byte {
	if needles == nil || len(r.containers) > maxNeedles {
		return nil
	}
	for id := range r.containers {
		needles = append(needles, []byte(id))
	}
	if len(r.images) > 0 {
		needles = append(needles, imageNeedle)
	}
	return needles
}

// scan calls f with each intact entry from number *next on whose bytes pass mayMatch, and advances *next.
func (v *view) scan(ctx context.Context, next *uint64, mayMatch func([]byte) bool, f func(runs.Event)) error {
	return v.walk(ctx, *next, math.MinInt64, math.MaxInt64, func(at uint64, r record) error {
		*next = at + 1
		if !mayMatch(r.leaf) || !r.isIntact() {
			return nil
		}
		if e, err := DecodeEntry(r.leaf); err == nil && !daylist.Has(&e) {
			f(e)
		}
		return nil
	})
}
