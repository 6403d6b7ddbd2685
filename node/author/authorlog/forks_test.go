package authorlog

import (
	"crypto/rand"
	"errors"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// rotated is an author who rotated once: the log goes on under other keys.
type rotated struct {
	t         *testing.T
	inception ledger.Inception
	old, next ledger.Key
	id        ledger.AuthorID
}

func newRotated(t *testing.T) *rotated {
	t.Helper()
	r := &rotated{t: t}
	for _, k := range []*ledger.Key{&r.old, &r.next} {
		var err error
		if *k, err = ledger.GenerateKey(rand.Reader); err != nil {
			t.Fatal(err)
		}
	}
	r.inception = ledger.Inception{
		Network: "public", Keys: []ledger.PublicKey{r.old.Public()}, Threshold: 1,
		Next: []string{r.next.Public().Fingerprint()}, NextThreshold: 1,
	}
	return r
}

// history begins a log of the author with releases of these tags; "rotate" is
// the rotation.
func (r *rotated) history(tags ...string) *authortest.Author {
	r.t.Helper()
	a := &authortest.Author{Ledger: ledger.New(ledger.NewMem(), "public"), Key: r.old}
	var err error
	if a.ID, err = a.Ledger.Incept(r.t.Context(), r.inception, r.old); err != nil {
		r.t.Fatal(err)
	}
	r.id = a.ID
	for _, tag := range tags {
		if tag != "rotate" {
			a.Release(r.t, tag, authortest.FakeInfohash)
			continue
		}
		to := ledger.KeySet{Keys: []ledger.PublicKey{r.next.Public()}, Threshold: 1}
		if _, err := a.Ledger.Rotate(r.t.Context(), a.ID, []ledger.Key{r.next}, to); err != nil {
			r.t.Fatal(err)
		}
		a.Key = r.next
	}
	return a
}

// against makes evidence of the last entry of one history against another.
func against(t *testing.T, ours, theirs *authortest.Author) []byte {
	t.Helper()
	head, err := theirs.Ledger.Head(theirs.ID)
	if err != nil {
		t.Fatal(err)
	}
	p, err := theirs.Ledger.Prove(t.Context(), theirs.ID, head.Size-1)
	if err != nil {
		t.Fatal(err)
	}
	proof, err := evidence.FromProved(t.Context(), ours.Ledger, p)
	if err != nil {
		t.Fatal(err)
	}
	b, err := proof.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// newForks judges evidence about the logs of a ledger.
func newForks(t *testing.T, l *ledger.Ledger, cfg quota.Config) *Forks {
	t.Helper()
	d := authortest.OpenStores(t)
	d.Ledger = l
	return open(t, d, fixtureConfig{Quota: cfg}).Forks
}

// A fork signed with stolen keys that have since been replaced does not freeze the log. One signed with the current
// keys does.
func TestReplacedKeysConvictNobody(t *testing.T) {
	t.Parallel()
	r := newRotated(t)
	ours := r.history("1", "rotate", "2")
	x := newForks(t, ours.Ledger, quota.Config{})
	stolen := against(t, ours, r.history("stolen"))
	if got := x.ValidateEvidence(t.Context(), "thief", stolen); got != Ignore || x.deps.Validator.IsFrozen(r.id) {
		t.Errorf("a history under stolen keys that were replaced: judged %v, frozen %v", got, x.deps.Validator.IsFrozen(r.id))
	}
	forked := against(t, ours, r.history("1", "rotate", "other"))
	if got := x.ValidateEvidence(t.Context(), "peer", forked); got != Accept || !x.deps.Validator.IsFrozen(r.id) {
		t.Errorf("two histories under the keys in use: judged %v, frozen %v", got, x.deps.Validator.IsFrozen(r.id))
	}
	if got := x.ValidateEvidence(t.Context(), "peer", forked); got != Ignore {
		t.Errorf("the same again: judged %v", got)
	}
	if _, err := ours.Ledger.Append(t.Context(), r.id, []ledger.Key{r.next}, &ledger.Revoke{Repo: "app", Tag: "1"}); !errors.Is(err, ledger.ErrFrozen) {
		t.Errorf("signing in a frozen log: %v", err)
	}
}

// Evidence about an unknown author is not stored.
func TestEvidenceAboutStrangers(t *testing.T) {
	t.Parallel()
	r := newRotated(t)
	proof := against(t, r.history("1"), r.history("2"))
	x := newForks(t, ledger.New(ledger.NewMem(), "public"), quota.Config{})
	if got := x.ValidateEvidence(t.Context(), "peer", proof); got != Ignore || x.deps.Validator.IsFrozen(r.id) {
		t.Errorf("judged %v, frozen %v", got, x.deps.Validator.IsFrozen(r.id))
	}
	x.deps.Ledger = ledger.New(ledger.NewMem(), "other")
	if got := x.ValidateEvidence(t.Context(), "peer", proof); got != Reject {
		t.Errorf("of another network: judged %v", got)
	}
}
