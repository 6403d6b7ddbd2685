package ledger_test

import (
	"bytes"
	"crypto/ed25519"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
)

func memberKey() ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{7}, ed25519.SeedSize))
}

func TestMembershipIsForOneAuthor(t *testing.T) {
	t.Parallel()
	founder, bob, eve := ledger.AuthorIDOf([]byte("founder")), ledger.AuthorIDOf([]byte("bob")), ledger.AuthorIDOf([]byte("eve"))
	m := ledger.NewMembership(founder, bob, memberKey(), time.Unix(1_800_000_000, 5))
	a, err := m.Attest(bob)
	if err == nil {
		err = a.Check()
	}
	if err != nil {
		t.Fatal(err)
	}
	if got, ok := ledger.MembershipIn(&ledger.Entry{Author: bob, Statement: a}); !ok || !cmp.Equal(got, m) {
		t.Errorf("read %+v, %v", got, ok)
	}
	copied := *a
	copied.Name = string(eve)
	if _, ok := ledger.MembershipIn(&ledger.Entry{Author: eve, Statement: &copied}); ok {
		t.Error("a copy of bob's membership counts for eve")
	}
	m.Since = m.Since.Add(-time.Hour)
	if _, err := m.Attest(bob); err == nil {
		t.Error("the time can be changed")
	}
}

// A Member has exactly one accepted encoding.
func FuzzMemberIn(f *testing.F) {
	founder, key := ledger.AuthorIDOf([]byte("founder")), ed25519.PublicKey(memberKey()[ed25519.SeedSize:])
	for _, m := range []ledger.Member{
		{Name: "bob", Key: key},
		{Name: "ci", Key: key, ReadOnly: true, Until: time.Unix(1_800_000_000, 0).UTC()},
		{Name: "bob", Key: key, Removed: true, Logs: map[ledger.AuthorID]uint64{founder: 7}},
	} {
		a, err := m.Attest(founder)
		if err == nil {
			err = a.Check()
		}
		if err != nil {
			f.Fatal(err)
		}
		if got, ok := ledger.MemberIn(&ledger.Entry{Author: founder, Statement: a}); !ok || !cmp.Equal(got, m) {
			f.Errorf("%+v is read as %+v, %v", m, got, ok)
		}
		f.Add([]byte(a.Predicate))
		f.Add(bytes.Replace(a.Predicate, []byte(`{"name"`), []byte(`{"name":"eve","NAME"`), 1))
	}
	f.Fuzz(func(t *testing.T, predicate []byte) {
		a := &ledger.Attest{Name: string(founder), Subject: ledger.MembersSubject, PredicateType: ledger.MemberPredicate, Predicate: predicate}
		m, ok := ledger.MemberIn(&ledger.Entry{Author: founder, Statement: a})
		if !ok {
			return
		}
		if again, err := m.Attest(founder); err != nil || !bytes.Equal(again.Predicate, predicate) || len(m.Key) != ed25519.PublicKeySize || ledger.CheckMemberName(m.Name) != nil {
			t.Errorf("%s is read as %+v: %v", predicate, m, err)
		}
	})
}
