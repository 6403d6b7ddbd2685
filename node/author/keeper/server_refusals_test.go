package keeper

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

func TestRefusalsAreBoundedAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Server
		s.refused.add("alice", true, "full")
		s.refused.add("alice", true, "full\x1b")
		for i := range 100 {
			s.refused.add(ledger.AuthorID(strconv.Itoa(i)), false, "not followed")
		}
		got := s.Refusals()
		if len(got) != 1+maxRefusals || got[0] != (Refusal{"alice", true, "full", 2, time.Now()}) || got[1].Author != "99" {
			t.Errorf("got %+v", got)
		}
		time.Sleep(refusalTTL + time.Second)
		s.refused.add("alice", true, "full")
		if got := s.Refusals(); len(got) != 1 || got[0].Count != 1 {
			t.Errorf("a week later: %+v", got)
		}
	})
}
