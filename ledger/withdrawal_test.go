package ledger

import "testing"

func FuzzWithdrawalIn(f *testing.F) {
	founder := AuthorIDOf([]byte("founder"))
	seed, err := Withdrawal{Author: AuthorIDOf([]byte("bob")), Repo: "app", Tag: "1", Through: 7}.Attest(founder)
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(seed.Predicate))
	f.Add([]byte(`{"author":"` + founder + `","repo":"app","tag":"1","through":7}`))
	f.Fuzz(func(t *testing.T, predicate []byte) {
		a := *seed
		a.Predicate = predicate
		w, ok := WithdrawalIn(&Entry{Author: founder, Statement: &a})
		if ok && (w.Author == founder || (w.Digest == "") == (w.Tag == "")) {
			t.Errorf("accepted %s", predicate)
		}
	})
}
