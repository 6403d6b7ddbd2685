package authorlog

import (
	"math/rand/v2"
	"testing"
)

func TestEvictedLogsAreNotAdmittedAgain(t *testing.T) {
	t.Parallel()
	const b = budget(10_000)
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		stored := make([]strangerLog, r.IntN(40))
		for i := range stored {
			stored[i] = strangerLog{disk: 1 + r.Int64N(1000), interest: interest(r.IntN(4)), workBits: r.IntN(3)}
		}
		victims := b.victims(stored)
		left := stored[len(victims):]
		if len(b.victims(left)) > 0 {
			t.Fatalf("a second round evicts more of %v", left)
		}
		if len(victims) == 0 {
			continue
		}
		if best := victims[len(victims)-1]; best.interest == unevictable || b.admits(best, left) {
			t.Fatalf("evicted %v, and left %v", best, left)
		}
	}
}

func TestOnlyHigherRankEntersAFullBudget(t *testing.T) {
	t.Parallel()
	stored := []strangerLog{{disk: 850, workBits: 18}}
	for candidate, want := range map[strangerLog]bool{
		{disk: 1, workBits: 18}:           false,
		{disk: 1, workBits: 19}:           true,
		{disk: 851, workBits: 19}:         false,
		{disk: 1, vouches: 1}:             true,
		{disk: 1, interest: peerInterest}: true,
	} {
		if got := budget(1000).admits(candidate, stored); got != want {
			t.Errorf("%+v: admitted is %v", candidate, got)
		}
	}
}
