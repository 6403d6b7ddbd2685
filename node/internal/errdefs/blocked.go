package errdefs

import (
	"fmt"

	"github.com/dockchains/dockchain/ledger"
)

// RuleAllowed names the failed check that the blocklist adds to a verdict. It appears only for blocked images.
const RuleAllowed = "allowed"

// BlockedReason returns the failed RuleAllowed check for a verdict. name is the blocked item, as the user named it.
func BlockedReason(name, reason string) ledger.Reason {
	return ledger.Reason{
		Rule: RuleAllowed,
		Text: fmt.Sprintf("The owner of this node has blocked %s: %s", name, reason),
	}
}

// IsBlocked reports whether v rejects an image because of the blocklist.
func IsBlocked(v ledger.Verdict) bool {
	for _, r := range v.Reasons {
		if r.Rule == RuleAllowed && !r.OK {
			return true
		}
	}
	return false
}
