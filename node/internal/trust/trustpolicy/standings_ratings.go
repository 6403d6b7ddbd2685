package trustpolicy

import (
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

// ratingsBy returns the newest maxStatements ratings in author's log, oldest first.
func (rt *Rater) ratingsBy(author ledger.AuthorID) ([]*rating, error) {
	var indexes []uint64
	err := rt.deps.Store.EachAbout(store.Judged, author, func(at store.EntryAt) bool {
		indexes = append(indexes, at.Index)
		return true
	})
	if err != nil {
		return nil, err
	}
	return rt.ratings.Values(author, indexes[max(len(indexes)-maxStatements, 0):])
}

// mayChangeRatings reports whether e can change how its author rates images or people.
func mayChangeRatings(e *ledger.Entry) bool {
	if a, ok := e.Statement.(*ledger.Attest); ok && a.PredicateType == ledger.TalkPredicate {
		return false
	}
	return e.Release == nil && e.Share == nil
}
