package signing

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

func TestIsProtective(t *testing.T) {
	t.Parallel()
	me, bob := ledger.AuthorIDOf([]byte("me")), ledger.AuthorIDOf([]byte("bob"))
	end := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	granted := map[grant]time.Time{{ledger.TypeVouch, bob}: end, {ledger.JudgementPredicate, bob}: end}
	must := func(a *ledger.Attest, err error) ledger.Statement {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	talk := func(act string) ledger.Statement { return ledger.Talk{Repo: string(me) + "/app", Act: act}.Attest() }
	key := make([]byte, 32)
	for _, tt := range []struct {
		name string
		st   ledger.Statement
		want bool
	}{
		{"release", &ledger.Release{}, false},
		{"transfer", &ledger.Transfer{Repo: "app", To: bob}, false},
		{"revocation", &ledger.Revoke{Repo: "app", Tag: "1"}, true},
		{"revocation of the member list", &ledger.Revoke{Digest: ledger.MembersSubject}, false},
		{"invitation", must(ledger.Member{Name: "eve", Key: key}.Attest(me)), false},
		{"removal", must(ledger.Member{Name: "eve", Key: key, Removed: true}.Attest(me)), true},
		{"closed thread", talk(ledger.TalkClose), true},
		{"hidden thread", talk(ledger.TalkHide), true},
		{"text taken back", talk(ledger.TalkTakeBack), true},
		{"talk off", talk(ledger.TalkOff), true},
		{"talk on", talk(ledger.TalkOn), false},
		{"claim", must((&ledger.NameClaim{By: me, Name: "example.org"}).Attest()), false},
		{"ended claim", must((&ledger.NameClaim{By: me, Name: "example.org", End: true}).Attest()), true},
		{"new vouch", &ledger.Vouch{For: me, Expires: end}, false},
		{"longer vouch", &ledger.Vouch{For: bob, Expires: end.Add(time.Hour)}, false},
		{"shorter vouch", &ledger.Vouch{For: bob, Expires: end.Add(-time.Hour)}, true},
		{"shorter judgement", must((&ledger.Judgement{Of: bob, Until: end.Add(-time.Hour)}).Attest()), true},
	} {
		if got := isProtective(&ledger.Entry{Author: me, Statement: tt.st}, granted); got != tt.want {
			t.Errorf("%s: got %t, want %t", tt.name, got, tt.want)
		}
	}
}

// A thief who invites and removes himself must not keep his images through the recovery.
func TestProtectivePartOfRemoval(t *testing.T) {
	t.Parallel()
	me, key := ledger.AuthorIDOf([]byte("me")), make([]byte, 32)
	logs := map[ledger.AuthorID]uint64{ledger.AuthorIDOf([]byte("eve")): 9}
	removal, err := ledger.Member{Name: "eve", Key: key, Removed: true, Logs: logs}.Attest(me)
	if err != nil {
		t.Fatal(err)
	}
	for invited, want := range map[bool]int{true: 1, false: 0} {
		st, err := protectivePart(&ledger.Entry{Author: me, Statement: removal}, map[string]bool{string(key): invited})
		if err != nil {
			t.Fatal(err)
		}
		if m, _ := ledger.MemberIn(&ledger.Entry{Author: me, Statement: st}); !m.Removed || len(m.Logs) != want {
			t.Errorf("invited before the theft: %t; got %+v", invited, m)
		}
	}
}
