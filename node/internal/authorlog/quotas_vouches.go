package authorlog

import (
	"maps"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// Whose vouches count: those of this node's own author and of the authors that its
// user gave a name, and nobody else's. Authors cost nothing but work, so that a
// thousand of them that vouch for one another are as good as none.

// VouchesFor counts the trusted authors that vouch for one now.
func (q *Quotas) VouchesFor(author ledger.AuthorID) (n int, err error) {
	q.State.mu.Lock()
	vouches := maps.Clone(q.State.vouches[author])
	q.State.mu.Unlock()
	for by, expires := range vouches {
		trusted, err := q.deps.Catalog.Trusts(by) // a name may have been taken back since
		if err != nil {
			return n, err
		}
		if trusted && expires.After(q.deps.Clock.Now()) {
			n++
		}
	}
	return n, nil
}

// RecordVouch remembers that an author speaks for another one.
func (l *QuotaState) RecordVouch(by ledger.AuthorID, v *ledger.Vouch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.vouches[v.For] == nil {
		l.vouches[v.For] = map[ledger.AuthorID]time.Time{}
	}
	l.vouches[v.For][by] = v.Expires
}
