package authorlog

import (
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
)

const (
	// requestGrace is how long after the user's request a log may be downloaded and stored beyond the budget.
	requestGrace = 10 * time.Minute
	// maxInterests limits the remembered requests of the user, and those of peers.
	maxInterests = 4096
	// Peers may raise the rank of peerInterestBurst logs at once, and of one more per peerInterestInterval.
	peerInterestBurst    = 256
	peerInterestInterval = time.Minute
)

// neededAuthors returns this node's author, and those that the user named, trusts or follows.
func (q *Quotas) neededAuthors() map[ledger.AuthorID]bool {
	authors := q.deps.Catalog.TrustedAuthors()
	if q.deps.Needed != nil {
		authors = append(authors, q.deps.Needed()...)
	}
	return authorSet(authors)
}

// keptAuthors returns the needed authors, and those that the user has images from. All others are strangers.
func (q *Quotas) keptAuthors() map[ledger.AuthorID]bool {
	kept := q.neededAuthors()
	for author, l := range q.State.inventory.All() {
		if l.Fetched {
			kept[ledger.AuthorID(author)] = true
		}
	}
	return kept
}

func authorSet(authors []ledger.AuthorID) map[ledger.AuthorID]bool {
	set := make(map[ledger.AuthorID]bool, len(authors))
	for _, author := range authors {
		set[author] = true
	}
	return set
}

func (q *Quotas) interestIn(author ledger.AuthorID, l quota.Log) interest {
	if l.Frozen || q.State.isRequested(author) {
		return unevictable
	}
	if !l.Used.IsZero() && q.deps.Clock.Now().Sub(l.Used) < q.State.Config().Unused {
		return pastInterest
	}
	if _, ok := q.State.peerInterests.Peek(author); ok {
		return peerInterest
	}
	return noInterest
}

// MarkRequested records that the user needs author's log now, so that a full node makes space for it. Unlike
// MarkAwaited, it does not raise the author's quota.
func (l *QuotaState) MarkRequested(author ledger.AuthorID) {
	l.requests.Set(author, l.Config().Now())
	l.clearSpaceRefusal(author)
}

func (l *QuotaState) isRequested(author ledger.AuthorID) bool {
	at, ok := l.requests.Peek(author)
	return (ok && l.Config().Now().Sub(at).Abs() < requestGrace) || l.isAwaited(author)
}

// markPeerInterest ranks author's log above other strangers' logs, and reports whether the rate limit allowed that.
// Anyone can cause this, so the log still counts against the budget.
func (l *QuotaState) markPeerInterest(author ledger.AuthorID) bool {
	if _, ok := l.peerInterests.Get(author); ok {
		return true
	}
	if !l.peerInterestRate.Allow() {
		return false
	}
	l.peerInterests.Set(author, struct{}{})
	l.clearSpaceRefusal(author)
	return true
}
