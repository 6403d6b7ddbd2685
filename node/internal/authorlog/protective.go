package authorlog

import (
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// A grant is a vouch for an author, or trust in an author's judgement.
type grant struct {
	kind string
	to   ledger.AuthorID
}

// grantIn returns the grant that st makes, and its expiry. A later statement about the same grant overrides it.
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

// isProtective reports whether e revokes, removes or shortens something that voiding e would restore. granted maps the
// grants that apply without e to their expiry.
func isProtective(e *ledger.Entry, granted map[grant]time.Time) bool {
	if g, until, ok := grantIn(e.Statement); ok {
		return until.Before(granted[g])
	}
	switch s := e.Statement.(type) {
	case *ledger.Revoke:
		return true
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
