package watch

import (
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	minSeen = 1 << 10 // minimum number of events kept to detect duplicates; more than Docker can replay
	maxSeen = 64 << 10
	seenTTL = 2*overlap + int64(time.Minute)
)

// eventKey identifies an event for deduplication.
type eventKey struct {
	at              int64
	subject, action string
}

func keyOf(e *runs.Event) eventKey {
	k := eventKey{e.At.UnixNano(), e.ID, e.Action}
	switch e.Action {
	case runs.Signal: // a replay may classify the same event as Kill or Signal
		k.action = runs.Kill
	case runs.Pull, runs.Push: // the id is not always known
		k.subject = e.Name
	}
	return k
}

// dedupWindow remembers recently recorded events, to detect duplicates when the Engine replays them.
type dedupWindow struct {
	has   map[eventKey]struct{}
	order []eventKey
}

func newDedupWindow() dedupWindow { return dedupWindow{has: map[eventKey]struct{}{}} }

// add adds an event, and reports whether it is new.
func (w *dedupWindow) add(k eventKey) bool {
	if _, ok := w.has[k]; ok {
		return false
	}
	for n := len(w.order); n >= maxSeen || (n >= minSeen && w.order[0].at < k.at-seenTTL); n-- {
		delete(w.has, w.order[0])
		w.order = w.order[1:] // append frees the old prefix when it reallocates
	}
	w.has[k] = struct{}{}
	w.order = append(w.order, k)
	return true
}
