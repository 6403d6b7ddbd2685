package ledger_test

import (
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

func TestTextsEnded(t *testing.T) {
	t.Parallel()
	keysOf := func(n uint64) ledger.KeySet {
		return ledger.KeySet{
			Keys: []ledger.PublicKey{ledgertest.Key(n).Public()}, Threshold: 1,
			Next: []string{ledgertest.Key(n + 1).Public().Fingerprint()}, NextThreshold: 1,
		}
	}
	release := ledgertest.Release("app", "1", 1)
	image := release.Image.Digest
	for name, tt := range map[string]struct {
		then      ledger.Statement
		key       uint64 // signs then
		withdrawn ledger.Withdrawal
		wantEnded bool
	}{
		"revoked tag":      {then: &ledger.Revoke{Repo: "app", Tag: "1"}, key: 1},
		"revoked digest":   {then: &ledger.Revoke{Digest: image}, key: 1, wantEnded: true},
		"voided":           {then: &ledger.Recover{KeySet: keysOf(2), VoidFrom: 1}, key: 2, wantEnded: true},
		"withdrawn tag":    {withdrawn: ledger.Withdrawal{Repo: "app", Tag: "1", Through: 1}},
		"withdrawn digest": {withdrawn: ledger.Withdrawal{Digest: image}, wantEnded: true},
	} {
		t.Run(name, func(t *testing.T) {
			l, keys := ledger.New(ledger.NewMem(), "test"), keysOf(1)
			in := ledger.Inception{Network: "test", Keys: keys.Keys, Threshold: 1, Next: keys.Next, NextThreshold: 1}
			author, err := l.Incept(t.Context(), in, ledgertest.Key(1))
			if err != nil {
				t.Fatal(err)
			}
			add := func(s ledger.Statement, key uint64) *ledger.Proved {
				p, err := l.Append(t.Context(), author, []ledger.Key{ledgertest.Key(key)}, s)
				if err != nil {
					t.Fatal(err)
				}
				return p
			}
			p := add(&release, 1)
			if tt.then != nil {
				add(tt.then, tt.key)
			}
			tt.withdrawn.Author = author
			l.ApplyWithdrawals(func(e *ledger.Entry) string {
				if tt.withdrawn.Covers(e) {
					return ledger.ReasonWithdrawn
				}
				return ""
			})
			e, _, err := p.Verify()
			if err != nil {
				t.Fatal(err)
			}
			if why, err := l.TextsEnded(e); err != nil || (why != "") != tt.wantEnded {
				t.Errorf("TextsEnded = %q, %v; want ended = %t", why, err, tt.wantEnded)
			}
			if l.Verdict(t.Context(), ledger.Claim{Proved: p}).Accepted {
				t.Error("the release itself is still accepted")
			}
			if v := l.Verdict(t.Context(), ledger.Claim{Proved: p, ForTexts: true}); v.Accepted == tt.wantEnded {
				t.Errorf("the verdict on the texts is %+v; want ended = %t", v, tt.wantEnded)
			}
		})
	}
}
