package authorlog

import (
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/ledger/quota"
)

// Useless evidence counts against its sender's rate limit and is soon dropped unread. Valid evidence is free.
func TestUselessEvidenceCosts(t *testing.T) {
	t.Parallel()
	r := newRotated(t)
	x := newForks(t, r.history("1").Ledger, quota.Config{PeerEvidence: quota.Rate{PerSecond: 1e-6, Burst: 2}})
	for i, want := range []Judgement{Reject, Reject, Ignore, Ignore} {
		if got := x.ValidateEvidence(t.Context(), "liar", fmt.Appendf(nil, "made up %d", i)); got != want {
			t.Errorf("made up %d: judged %v, want %v", i, got, want)
		}
	}
	if n := x.deps.Quotas.State.Stats().Refused[quota.PeerEvidence]; n != 2 {
		t.Errorf("%d pieces were not looked at, want 2", n)
	}
	if x.deps.Peers.PeerScore("liar") >= x.deps.Peers.PeerScore("other") {
		t.Errorf("the liar's score is %v", x.deps.Peers.PeerScore("liar"))
	}
	proof := against(t, r.history("1"), r.history("2"))
	if got := x.ValidateEvidence(t.Context(), "honest", proof); got != Accept {
		t.Fatalf("a proof is judged %v", got)
	}
	for range 5 { // known by now
		x.ValidateEvidence(t.Context(), "honest", proof)
	}
	if d := x.deps.Quotas.State.Accuse("honest"); !d.OK {
		t.Errorf("good evidence was charged: %+v", d)
	}
}
