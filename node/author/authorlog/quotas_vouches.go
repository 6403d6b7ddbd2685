package authorlog

import (
	"maps"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// Only vouches by this node's author and by trusted authors count. Creating an author costs only proof of work, so a
// thousand unknown authors that vouch for each other prove nothing.

// VouchesFor returns how many trusted authors currently vouch for author. Each such statement can raise the storage
// quota of author's log.
func (q *Quotas) VouchesFor(author ledger.AuthorID) (n int, err error) {
	q.State.mu.Lock()
	vouches := maps.Clone(q.State.vouches[author])
	q.State.mu.Unlock()
	for by, expires := range vouches {
		trusted, err := q.deps.Catalog.Trusts(by) // the alias may have been removed since
		if err != nil {
			return n, err
		}
		// A frozen log may have ended the vouch in its invalid part.
		if trusted && expires.After(q.deps.Clock.Now()) && !q.deps.Validator.IsFrozen(by) {
			n++
		}
	}
	return n, nil
}

// RecordVouch records v, a statement by the author by that supports a higher log quota for the author v.For.
func (l *QuotaState) RecordVouch(by ledger.AuthorID, v *ledger.Vouch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.vouches[v.For] == nil {
		l.vouches[v.For] = map[ledger.AuthorID]time.Time{}
	}
	l.vouches[v.For][by] = v.Expires
}
