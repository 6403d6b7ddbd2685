package notify

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"net"
	"slices"
	"time"
)

// A pull is many requests: a client asks for the tag (HEAD), for the index, for
// the manifest of its platform, for blobs. What of it counts is told by a window:
// the last requests for manifests of one client in one repository, in the order of
// the times that the events carry. The same events give the same count in whatever
// order they come.

const (
	// samePullWindow is how long after an index the manifests in it are part of the same
	// pull, and after a HEAD the GET of what it told.
	samePullWindow = 60 * time.Second
	// maxWindow bounds the requests of one window.
	maxWindow = 64
	// maxChildren bounds what is remembered of an index' references.
	maxChildren = 32
	// reorderTolerance is how far requests that come in order may be out of it: two answers at
	// one time.
	reorderTolerance = 2 * time.Second
	// requeueAfter is how much older than its client a window may look.
	requeueAfter = time.Hour
)

// manifestRequest is one request for a manifest.
type manifestRequest struct {
	Time   time.Time `json:"t"`
	ID     string    `json:"id"` // breaks ties
	Kind   kind      `json:"k"`
	Head   bool      `json:"h,omitempty"`
	Digest string    `json:"d,omitempty"`
	Tag    string    `json:"tag,omitempty"`
	Kids   []string  `json:"kids,omitempty"` // of an index, where the event tells them
	Actor  string    `json:"a,omitempty"`

	Counted bool   `json:"c,omitempty"` // as a pull
	As      string `json:"as,omitempty"`
	Fixed   bool   `json:"f,omitempty"` // what explains it may be forgotten: it stays as it was judged
}

// pullWindow is the requests of a client, in the order of their times.
type pullWindow struct {
	Asks   []manifestRequest `json:"asks"`
	Queued time.Time         `json:"q,omitzero"` // its time in the queue; zero: that of its newest request
}

// queueTime is its time in the queue; zero: it is not there.
func (w *pullWindow) queueTime() time.Time {
	if w.Queued.IsZero() {
		return w.newest()
	}
	return w.Queued
}

// newest is the time of the last of them.
func (w *pullWindow) newest() time.Time {
	if len(w.Asks) == 0 {
		return time.Time{}
	}
	return w.Asks[len(w.Asks)-1].Time
}

// pullDelta is what becomes of a request in the eyes of later, or earlier, ones.
type pullDelta struct {
	request manifestRequest
	delta   int64 // +1 or -1 pulls
}

// add takes a request in and tells what counts now, and what no longer does.
func (w *pullWindow) add(a manifestRequest) []pullDelta {
	i, _ := slices.BinarySearchFunc(w.Asks, a, func(x, y manifestRequest) int {
		return cmp.Or(x.Time.Compare(y.Time), cmp.Compare(x.ID, y.ID))
	})
	w.Asks = slices.Insert(w.Asks, i, a)
	changes := w.classify()
	for len(w.Asks) > maxWindow {
		w.evictOldest()
	}
	return changes
}

// evictOldest drops the oldest request that explains no other, or else the oldest.
func (w *pullWindow) evictOldest() {
	i := slices.IndexFunc(w.Asks, func(a manifestRequest) bool { return !a.Head && a.Kind == kindManifest && !a.Counted })
	if i < 0 {
		i = 0
		for j := range w.Asks {
			w.Asks[j].Fixed = w.Asks[j].Fixed || w.Asks[j].Time.Sub(w.Asks[0].Time) <= samePullWindow
		}
	}
	w.Asks = slices.Delete(w.Asks, i, i+1)
}

// compact forgets what explains no later request, where these come in order: all but
// the last index and the HEADs that no GET followed yet. What stays is judged for good.
func (w *pullWindow) compact() {
	newest, index := w.newest(), -1
	heads := map[string]int{} // the last one of a digest that no GET followed
	for i, a := range w.Asks {
		switch {
		case a.Head:
			heads[a.Digest] = i
			continue
		case a.Kind == kindIndex:
			index = i
		}
		delete(heads, a.Digest)
	}
	kept := w.Asks[:0]
	var gone time.Time // the time of the last that is forgotten
	for i, a := range w.Asks {
		last, waits := heads[a.Digest]
		explains := i == index || a.Head && waits && last == i
		if age := newest.Sub(a.Time); age <= reorderTolerance || explains && age <= samePullWindow {
			a.Fixed = a.Fixed || !gone.IsZero() && a.Time.Sub(gone) <= samePullWindow
			kept = append(kept, a)
			continue
		}
		gone = a.Time
	}
	clear(w.Asks[len(kept):])
	w.Asks = kept
}

// classify decides which requests are pulls.
func (w *pullWindow) classify() []pullDelta {
	var changes []pullDelta
	heads := map[string]*manifestRequest{} // by digest, those that no GET followed yet
	var index *manifestRequest             // the last one
	for i := range w.Asks {
		a := &w.Asks[i]
		if a.Head {
			if a.Tag != "" && a.Digest != "" {
				heads[a.Digest] = a
			}
			continue
		}
		counted, as := a.Counted, a.As
		if !a.Fixed {
			counted, as = w.isPull(a, heads[a.Digest], index)
		}
		delete(heads, a.Digest)
		if a.Kind == kindIndex {
			index = a
		}
		if counted == a.Counted && as == a.As {
			continue
		}
		if a.Counted {
			changes = append(changes, pullDelta{*a, -1})
		}
		if a.Counted, a.As = counted, as; counted {
			changes = append(changes, pullDelta{*a, +1})
		}
	}
	return changes
}

// isPull tells whether a GET is a pull of its own, and by which tag.
func (w *pullWindow) isPull(a, head, index *manifestRequest) (bool, string) {
	switch {
	case a.Tag != "":
		return true, a.Tag
	case head != nil && a.Time.Sub(head.Time) <= samePullWindow:
		return true, head.Tag
	case index == nil || a.Time.Sub(index.Time) > samePullWindow || index.Digest == a.Digest:
		return true, ""
	case len(index.Kids) > 0:
		return !slices.Contains(index.Kids, childKey(a.Digest)), ""
	}
	return a.Kind == kindIndex, ""
}

// childKey is what is remembered of a digest in an index.
func childKey(digest string) string {
	sum := sha256.Sum256([]byte(digest))
	return hex.EncodeToString(sum[:6])
}

// childKeys are those of an index, unless there are too many.
func childKeys(refs []Reference) []string {
	if len(refs) > maxChildren {
		return nil
	}
	var all []string
	for _, r := range refs {
		if r.Digest != "" {
			all = append(all, childKey(r.Digest))
		}
	}
	return all
}

// clientKey tells clients apart: by host, program and name. The port is another one
// for each connection.
func clientKey(e Event) string {
	host, _, err := net.SplitHostPort(e.Request.Addr)
	if err != nil {
		host = e.Request.Addr
	}
	sum := sha256.Sum256([]byte(host + "\x00" + e.Request.UserAgent + "\x00" + e.Actor.Name))
	return hex.EncodeToString(sum[:16])
}
