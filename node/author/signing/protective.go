package signing

import (
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// A grant identifies a time-limited privilege that one author gives another: a higher log quota (a vouch), or trust in
// that author's reports about images.
type grant struct {
	kind string
	to   ledger.AuthorID
}

// grantIn returns the privilege, a higher log quota or trust in image reports, that st gives another author, and when
// it expires. ok is false if st gives none. A later statement about the same privilege overrides st.
func grantIn(st ledger.Statement) (g grant, until time.Time, ok bool) {
	switch s := st.(type) {
	case *ledger.Vouch:
		return grant{ledger.TypeVouch, s.For}, s.Expires, true
	case *ledger.Attest:
		if j, err := ledger.JudgementIn(s); err == nil {
			return grant{ledger.JudgementPredicate, j.Of}, j.Until, true
		}
	}
	return grant{}, time.Time{}, false
}

// isProtective reports whether the log entry e takes something away: for example, it revokes an image, removes a
// member, or ends trust in an author early. Invalidating such an entry during key recovery would undo that protection.
// granted holds the expiry that each privilege given to other authors would have without e.
func isProtective(e *ledger.Entry, granted map[grant]time.Time) bool {
	if g, until, ok := grantIn(e.Statement); ok {
		return until.Before(granted[g])
	}
	switch s := e.Statement.(type) {
	case *ledger.Revoke:
		return s.Digest != ledger.MembersSubject // that would cancel all removals of members too
	case *ledger.Attest:
		if m, ok := ledger.MemberIn(e); ok {
			return m.Removed
		}
		if _, ok := ledger.WithdrawalIn(e); ok {
			return true
		}
		if t, ok := ledger.TalkIn(s); ok {
			acts := []string{ledger.TalkTakeBack, ledger.TalkClose, ledger.TalkHide, ledger.TalkOff}
			return slices.Contains(acts, t.Act)
		}
		if c, err := ledger.NameClaimIn(s); err == nil {
			return c.End
		}
	}
	return false
}

// checkSize returns an error if all would make the log too large. Changes of keys and protective statements always pass.
func (signer *Signer) checkSize(all ...ledger.Statement) error {
	ordinary := slices.DeleteFunc(slices.Clone(all), func(st ledger.Statement) bool {
		switch st.(type) {
		case *ledger.Rotate, *ledger.Recover, *ledger.Retire:
			return true
		}
		return isProtective(&ledger.Entry{Author: signer.deps.Me.ID, Statement: st}, nil)
	})
	if len(ordinary) == 0 || signer.deps.CheckSize == nil {
		return nil
	}
	return signer.deps.CheckSize(ordinary)
}

// protectivePart returns the statement to sign again after a key recovery has invalidated e. That is e's own, with one
// exception. The removal of a network member lists the member's logs that stay valid, and a key thief may have invited
// that member. So the list is dropped unless invited, the member keys from before the theft, has the member's key.
func protectivePart(e *ledger.Entry, invited map[string]bool) (ledger.Statement, error) {
	m, ok := ledger.MemberIn(e)
	if !ok || invited[string(m.Key)] {
		return e.Statement, nil
	}
	m.Logs = nil
	return m.Attest(e.Author)
}
