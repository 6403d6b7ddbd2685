package authorlog

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// The node serves exactly the images that a fetch accepts, both before and after witnesses cosign the log's head.
func TestServingAgreesWithFetch(t *testing.T) {
	t.Parallel()
	c := newCosigned(t, 0)
	c.deps.Validator.Rule.Required = true
	c.deps.Ledger.Require(c.deps.Validator.Rule)
	p := ledgertest.Append(t, c.deps.Ledger, c.deps.Me.ID, c.deps.Me.Key, "app", "1", 1)
	e, _, err := p.Verify()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.deps.Store.NoteReleases(e); err != nil {
		t.Fatal(err)
	}
	ih, err := metainfo.ParseInfohash(e.Release.Infohash)
	if err != nil {
		t.Fatal(err)
	}
	agree := func(when string, want bool) {
		t.Helper()
		q, err := c.deps.Ledger.Prove(t.Context(), c.deps.Me.ID, p.Index)
		if err != nil {
			t.Fatal(err)
		}
		if v := c.deps.Validator.Verdict(t.Context(), ledger.Claim{Proved: q, Infohash: ih.String()}); v.Accepted != want {
			t.Errorf("%s: a fetch accepts it: %v, want %v: %+v", when, v.Accepted, want, v.Reasons)
		}
		if got := c.deps.Validator.MayServe(t.Context(), ih); got != want {
			t.Errorf("%s: the doors give it: %v, want %v", when, got, want)
		}
	}
	agree("released", false)
	if done, err := c.cosignHead(t.Context()); !done || err != nil {
		t.Fatal(done, err)
	}
	select {
	case <-c.deps.Validator.Verdicts.Changed:
	default:
		t.Error("nobody looks whether it may be seeded now")
	}
	agree("cosigned", true)
	ledgertest.Append(t, c.deps.Ledger, c.deps.Me.ID, c.deps.Me.Key, "app", "2", 2)
	c.deps.Validator.Verdicts = NewVerdictCache() // as after a restart
	agree("another one released", true)
	c.deps.Validator.Rule.MaxAge = time.Hour
	c.deps.Ledger.Require(c.deps.Validator.Rule)
	c.deps.Validator.Verdicts = NewVerdictCache()
	agree("cosigned a moment ago", true)
	c.now = c.now.Add(2 * time.Hour)
	agree("cosigned too long ago", false)
}
