package transfers

import (
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// TransferList tracks the running fetches, for the node's status.
type TransferList struct {
	mu   sync.Mutex
	live map[*transferEntry]struct{}
}

type transferEntry struct {
	list  *TransferList
	state api.Transfer
	sum   ProgressSum
}

// ProgressSum totals the download progress of an image's blobs. The zero value is ready to use. It is not safe for
// concurrent use.
type ProgressSum struct {
	Done  int64
	Rate  float64
	Peers int
	items map[string]api.Progress // the latest progress of each blob
}

// Add records the latest progress of one blob, and recomputes the totals.
func (s *ProgressSum) Add(p api.Progress) {
	if s.items == nil {
		s.items = map[string]api.Progress{}
	}
	s.items[p.Item] = p
	s.Done, s.Rate, s.Peers = 0, 0, 0
	for _, i := range s.items {
		s.Done += i.Done
		if i.Done < i.Total {
			s.Rate += i.Rate
			s.Peers = max(s.Peers, i.Peers)
		}
	}
}

// Begin adds a running fetch of the image named target to the list. total is its size in bytes.
func (t *TransferList) Begin(target string, total int64) *transferEntry {
	e := &transferEntry{list: t, state: api.Transfer{Target: target, Total: total, Started: time.Now()}}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.live == nil {
		t.live = map[*transferEntry]struct{}{}
	}
	t.live[e] = struct{}{}
	return e
}

// Update records the fetch's download progress.
func (e *transferEntry) Update(p api.Progress) {
	if p.Step != "fetch" {
		return
	}
	e.list.mu.Lock()
	defer e.list.mu.Unlock()
	e.sum.Add(p)
	e.state.Done, e.state.Rate, e.state.Peers = e.sum.Done, e.sum.Rate, e.sum.Peers
}

// End takes a fetch off the list.
func (e *transferEntry) End() {
	e.list.mu.Lock()
	defer e.list.mu.Unlock()
	delete(e.list.live, e)
}

// Transfers returns the running fetches, oldest first.
func (t *Transfers) Transfers() []api.Transfer { return t.Fetches.List() }

// List returns the running fetches, oldest first.
func (t *TransferList) List() []api.Transfer {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := make([]api.Transfer, 0, len(t.live))
	for e := range t.live {
		out = append(out, e.state)
	}
	slices.SortFunc(out, func(a, b api.Transfer) int { return a.Started.Compare(b.Started) })
	return out
}

// IsBusy reports whether more than the given number of fetches are running, or a client's pull is downloading.
func (t *Transfers) IsBusy(fetches int) bool {
	t.Fetches.mu.Lock()
	live := len(t.Fetches.live)
	t.Fetches.mu.Unlock()
	if live > fetches {
		return true
	}
	p := t.PullList
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.list, func(o *TrackedPull) bool { return o.Active > 0 })
}
