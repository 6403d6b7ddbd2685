package errdefs

import (
	"fmt"

	"github.com/dockchains/dockchain/ledger"
)

// RuleAllowed names the check that an image is not on the user's blocklist. An image's verification result lists this
// check only if it fails.
const RuleAllowed = "allowed"

// BlockedReason returns the item of an image's verification result that says that the user has blocked it. name is
// what the user blocked, as they wrote it, and reason is their explanation.
func BlockedReason(name, reason string) ledger.Reason {
	return ledger.Reason{
		Rule: RuleAllowed,
		Text: fmt.Sprintf("The owner of this node has blocked %s: %s", name, reason),
	}
}
