package trustpolicy

import (
	"github.com/dockchains/dockchain/internal/bykind"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

// A rating is a log entry that rates an image or a person. It is empty if the entry was revoked or voided.
type rating struct {
	index     uint64
	statement ledger.Statement
	decoded   statements // the entry's content: at most one run report, endorsement or statement of trust
}

func ratingOf(e *ledger.Entry, isValid bool) *rating {
	if !isValid {
		return &rating{}
	}
	r := &rating{index: e.Index, statement: e.Statement}
	r.decoded.add(e.Statement)
	return r
}

// ratingsBy returns at most maxStatements ratings from author's log, oldest first.
func (rt *Rater) ratingsBy(author ledger.AuthorID) ([]*rating, error) {
	var indexes []uint64
	err := rt.deps.Store.EachAbout(store.Judged, author, func(at store.EntryAt) bool {
		indexes = append(indexes, at.Index)
		return true
	})
	if err != nil {
		return nil, err
	}
	all, err := rt.ratings.Values(author, indexes[max(len(indexes)-maxRatingReads, 0):])
	return trimRatings(all), err
}

// trimRatings drops the oldest ratings of the commonest kind, so that daily signatures displace no vouch.
func trimRatings(all []*rating) []*rating {
	return bykind.Trim(all, maxStatements, func(r *rating) (string, int64) {
		if a, ok := r.statement.(*ledger.Attest); ok {
			return a.PredicateType, 1
		}
		return "", 1
	})
}

// mayChangeRatings reports whether e can change how its author rates images or people.
func mayChangeRatings(e *ledger.Entry) bool {
	if a, ok := e.Statement.(*ledger.Attest); ok && a.PredicateType == ledger.TalkPredicate {
		return false
	}
	return e.Release == nil && e.Share == nil
}
