package ledger_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

func judged() *ledger.Judgement {
	return &ledger.Judgement{Of: ledger.AuthorIDOf([]byte("bob")), Until: time.Date(2027, 12, 21, 0, 0, 0, 0, time.UTC)}
}

func TestJudgement(t *testing.T) {
	t.Parallel()
	j := judged()
	a, err := j.Attest()
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Check(); err != nil {
		t.Errorf("no log takes it: %v", err)
	}
	got, err := ledger.JudgementIn(a)
	if err != nil || cmp.Diff(j, got) != "" {
		t.Errorf("read again: %v, %s", err, cmp.Diff(j, got))
	}
	for name, wrong := range map[string]*ledger.Judgement{"nobody": {Until: j.Until}, "no end": {Of: j.Of, Until: time.Date(10_000, 1, 1, 0, 0, 0, 0, time.UTC)}} {
		if _, err := wrong.Attest(); !errors.Is(err, ledger.ErrBadEntry) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A Judgement round-trips through a log as an ordinary attestation.
func TestJudgementInLog(t *testing.T) {
	t.Parallel()
	l := ledger.New(ledger.NewMem(), "test")
	k := ledgertest.Key(1)
	author := ledgertest.Author(t, l, k)
	a, err := judged().Attest()
	if err != nil {
		t.Fatal(err)
	}
	p, err := l.Append(t.Context(), author, []ledger.Key{k}, a)
	if err != nil {
		t.Fatal(err)
	}
	e, _, err := p.Verify()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := ledger.JudgementIn(e.Statement.(*ledger.Attest)); err != nil || cmp.Diff(judged(), got) != "" {
		t.Errorf("%v, %s", err, cmp.Diff(judged(), got))
	}
}

// Accepted predicates re-encode to the same bytes.
func FuzzJudgementIn(f *testing.F) {
	a, err := judged().Attest()
	if err != nil {
		f.Fatal(err)
	}
	whole := string(a.Predicate)
	for _, predicate := range []string{whole, strings.Replace(whole, "T00:", "T24:", 1), strings.Replace(whole, "baf", "bag", 1), `{"trusts":""}`, `null`, whole + " "} {
		f.Add(a.Name, predicate)
	}
	f.Fuzz(func(t *testing.T, name, predicate string) {
		a := &ledger.Attest{Name: name, Subject: a.Subject, PredicateType: ledger.JudgementPredicate, Predicate: []byte(predicate)}
		j, err := ledger.JudgementIn(a)
		if err != nil {
			return
		}
		if again, err := j.Attest(); err != nil || cmp.Diff(a, again) != "" {
			t.Errorf("written again: %v, %s", err, cmp.Diff(a, again))
		}
	})
}
