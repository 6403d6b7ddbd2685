package authorlog

import (
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestEvictionKeepsEvidence(t *testing.T) {
	t.Parallel()
	for _, releases := range []int{1, 100} { // one response, and several
		net, authors := newLogNet(t, 2, releases)
		forked, other := authors[0], authors[1]
		x := start(t, authortest.OpenStores(t), fixtureConfig{Net: net, Quota: quota.Config{Total: quota.Total{Authors: 1, Bytes: 1 << 30}}})
		must(t, x.Syncer.CatchUp(t.Context(), forked.ID, "index"))
		_, err := x.Ledger.Freeze(t.Context(), forked.ID, ledger.Fault{Kind: ledger.FaultFork, Common: 1, Evidence: []byte("proof")})
		must(t, err)
		x.Quotas.State.MarkRequested(other.ID)
		must(t, x.Syncer.CatchUp(t.Context(), other.ID, "index"))
		x.wantSize(t, "evicted", forked, 0)

		x = start(t, x.Stores, fixtureConfig{Net: net})
		if f, err := x.Ledger.Fault(forked.ID); err != nil || string(f.Evidence) != "proof" {
			t.Fatalf("evidence after the eviction: %q, %v", f.Evidence, err)
		}
		must(t, x.Syncer.CatchUp(t.Context(), forked.ID, "index"))
		if valid, err := x.Ledger.StandingSize(forked.ID); err != nil || valid != 1 {
			t.Errorf("downloaded again: %d valid entries (%v), want 1", valid, err)
		}
	}
}

func TestTrimLimitsInterruptedDownloads(t *testing.T) {
	t.Parallel()
	net, authors := newLogNet(t, 4, 150)
	net.hangUpAt = 1
	x := start(t, authortest.OpenStores(t), fixtureConfig{Net: net})
	for _, a := range authors {
		net.logBytes.Store(0)
		if err := x.Syncer.CatchUp(t.Context(), a.ID, "index"); err == nil {
			t.Fatal("the download was not interrupted")
		}
	}
	staged, err := x.Store.StagedLogs()
	if err != nil || len(staged) != len(authors) {
		t.Fatalf("staged: %v, %v", staged, err)
	}

	oneAndAHalf := diskEstimate(1, staged[0].Entries, staged[0].Bytes) * 3 / 2
	x = start(t, x.Stores, fixtureConfig{Net: net, Budget: oneAndAHalf * 100 / stagedPercent, Needed: []ledger.AuthorID{staged[3].Author}})
	must(t, x.Quotas.trim(t.Context()))
	if left, err := x.Store.StagedLogs(); err != nil || len(left) != 2 || left[1] != staged[3] {
		t.Errorf("left: %v (%v), want one stranger and the needed author", left, err)
	}
	net.hangUpAt = 0
	for _, a := range authors {
		must(t, x.Syncer.CatchUp(t.Context(), a.ID, "index"))
		x.wantSize(t, "after a retry", a, 151)
	}
}
