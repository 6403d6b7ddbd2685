package trustpolicy

import (
	"fmt"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestRatingsAreReadOnce(t *testing.T) {
	t.Parallel()
	w, alice, bob := newStandingWorld(t), authortest.NewAuthor(t), authortest.NewAuthor(t)
	reads := 0
	w.ratings = authorlog.NewEntryCache(w.deps.Ledger, func(e *ledger.Entry, isValid bool) *rating {
		reads++
		return ratingOf(e, isValid)
	})
	w.trusts(map[string][]*authortest.Author{"bob": {bob}})
	const count = 10
	for i := range count {
		w.says(bob, &ledger.Endorse{Author: alice.ID, Repo: "app", Digest: digest.FromString(fmt.Sprint(i))})
		if err := w.RescoreIfStale(); err != nil {
			t.Fatal(err)
		}
	}
	if reads != count {
		t.Errorf("%d endorsements took %d reads", count, reads)
	}
	w.says(bob, ledger.Talk{Repo: string(bob.ID) + "/app", Act: ledger.TalkOff}.Attest())
	if !w.followed.isFresh() {
		t.Error("a discussion entry made the scores stale")
	}
}

func TestEndorsementsDisplaceNoVouch(t *testing.T) {
	t.Parallel()
	first := &rating{statement: vouch(authortest.NewAuthor(t), 30)}
	later := slices.Repeat([]*rating{{statement: &ledger.Endorse{}}}, maxStatements)
	if kept := trimRatings(append([]*rating{first}, later...)); len(kept) != maxStatements || kept[0] != first {
		t.Errorf("kept %d ratings, beginning with %+v", len(kept), kept[0].statement)
	}
}
