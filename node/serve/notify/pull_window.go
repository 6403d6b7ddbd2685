package notify

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"net"
	"slices"
	"time"
)

// One pull consists of several requests: a HEAD for the tag, then GETs for the index, a platform manifest and blobs.
// To count it once, a window keeps a client's recent manifest requests in a repository, sorted by event time. The
// count does not depend on the order in which events arrive.

const (
	// samePullWindow is the longest gap between requests of one pull: from an index to its manifests, or from a HEAD
	// to the GET of that digest.
	samePullWindow = 60 * time.Second
	// maxWindow is how many recent manifest requests are remembered per client and repository, to group them into
	// pulls.
	maxWindow = 64
	// maxChildren is the maximum number of child manifests remembered for an index.
	maxChildren = 32
	// reorderTolerance is how far local events may be out of order because of concurrent requests.
	reorderTolerance = 2 * time.Second
	// requeueAfter is the minimum interval between updates of a client's position in the queue that evicts the least
	// recently seen clients. It saves database writes.
	requeueAfter = time.Hour
)

// manifestRequest is one request for a manifest.
type manifestRequest struct {
	Time   time.Time `json:"t"`
	ID     string    `json:"id"` // orders requests with equal times
	Kind   kind      `json:"k"`
	Head   bool      `json:"h,omitempty"`
	Digest string    `json:"d,omitempty"`
	Tag    string    `json:"tag,omitempty"`
	Kids   []string  `json:"kids,omitempty"` // short hashes of an index's manifests, if the event lists them
	Actor  string    `json:"a,omitempty"`

	Counted bool   `json:"c,omitempty"` // whether the statistics count this request as an image pull
	As      string `json:"as,omitempty"`
	// Fixed means that it is final whether this request counts as a pull, because the earlier requests that decided it
	// may have been forgotten.
	Fixed bool `json:"f,omitempty"`
}

// pullWindow holds one client's recent manifest requests in a repository, sorted by time.
type pullWindow struct {
	Asks []manifestRequest `json:"asks"`
	// Queued is the client's timestamp in the queue that evicts the least recently seen clients. If it is zero, the
	// time of the client's newest request is used.
	Queued time.Time `json:"q,omitzero"`
}

// queueTime returns the timestamp under which w is listed in the queue that evicts the least recently seen clients, or
// zero if w is not listed.
func (w *pullWindow) queueTime() time.Time {
	if w.Queued.IsZero() {
		return w.newest()
	}
	return w.Queued
}

// newest returns the time of the latest request, or zero if the window is empty.
func (w *pullWindow) newest() time.Time {
	if len(w.Asks) == 0 {
		return time.Time{}
	}
	return w.Asks[len(w.Asks)-1].Time
}

// pullDelta is a change to the pull count that results from classifying or reclassifying a request.
type pullDelta struct {
	request manifestRequest
	delta   int64 // +1 or -1 pulls
}

// add inserts a into the client's recent requests, decides again which of them count as pulls, and returns the changes
// to the pull count.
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

// evictOldest drops one of the client's recent requests. It prefers the oldest manifest GET that did not count as a
// pull, because that cannot affect how other requests are counted. If there is none, it drops the oldest request.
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

// compact drops the requests that cannot affect whether a future request counts as a pull, assuming that requests
// arrive in order. It keeps very recent requests, the last request for an image index, and HEADs that no GET has
// followed yet. If a kept request's status as a pull may depend on a dropped one, that status becomes final.
func (w *pullWindow) compact() {
	newest, index := w.newest(), -1
	heads := map[string]int{} // per digest, the last HEAD not followed by a GET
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
	var gone time.Time // time of the last dropped request
	for i, a := range w.Asks {
		last, waits := heads[a.Digest]
		explains := i == index || (a.Head && waits && last == i)
		if age := newest.Sub(a.Time); age <= reorderTolerance || (explains && age <= samePullWindow) {
			a.Fixed = a.Fixed || (!gone.IsZero() && a.Time.Sub(gone) <= samePullWindow)
			kept = append(kept, a)
			continue
		}
		gone = a.Time
	}
	clear(w.Asks[len(kept):])
	w.Asks = kept
}

// classify decides which requests count as pulls, and returns the changes since the last call.
func (w *pullWindow) classify() []pullDelta {
	var changes []pullDelta
	heads := map[string]*manifestRequest{} // per digest, the HEAD not yet followed by a GET
	var index *manifestRequest             // most recent request for an index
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

// isPull reports whether a, a GET request for a manifest, starts a new image pull, and returns the pulled tag if it is
// known. head is the client's preceding HEAD request for the same digest, and index is its preceding request for an
// image index. Either may be nil.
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

// childKey returns a short hash of a child manifest's digest, to save space.
func childKey(digest string) string {
	sum := sha256.Sum256([]byte(digest))
	return hex.EncodeToString(sum[:6])
}

// childKeys returns the childKey of each manifest in an index, or nil if there are more than maxChildren.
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

// clientKey identifies a client by host, user agent and user name. It ignores the port, which differs per connection.
func clientKey(e Event) string {
	host, _, err := net.SplitHostPort(e.Request.Addr)
	if err != nil {
		host = e.Request.Addr
	}
	sum := sha256.Sum256([]byte(host + "\x00" + e.Request.UserAgent + "\x00" + e.Actor.Name))
	return hex.EncodeToString(sum[:16])
}
