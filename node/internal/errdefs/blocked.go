package errdefs

import (
	"fmt"

	"github.com/dockchains/dockchain/ledger"
)

// RuleAllowed is the row of a verdict that a block adds. Images that are not blocked do not have it.
const RuleAllowed = "allowed"

// BlockedReason is that row. name is what was blocked, as the user called it.
func BlockedReason(name, reason string) ledger.Reason {
	return ledger.Reason{Rule: RuleAllowed, Text: fmt.Sprintf("The owner of this node has blocked %s: %s", name, reason)}
}

// IsBlocked reports whether a verdict has that row.
func IsBlocked(v ledger.Verdict) bool {
	for _, r := range v.Reasons {
		if r.Rule == RuleAllowed && !r.OK {
			return true
		}
	}
	return false
}
