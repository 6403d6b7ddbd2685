package signing

import (
	"encoding/json"
	"fmt"

	"github.com/dockchains/dockchain/node/api"
)

const (
	maxKeyBytes        = 960 << 10 // what the log's format allows for all changes of keys together
	reservedRecoveries = 2         // rotations leave enough for these
	warnAtRotations    = 52        // a year of weekly rotations
)

// keyChangeCost returns the bytes that the log's format charges for a rotation or recovery to this many keys.
func keyChangeCost(keys int) int {
	const perEntry, perKey = 3000, 520
	return max(perEntry+perKey*keys, 2*(perEntry+perKey)) // rekey writes two entries with one key each
}

// keyChangesLeft returns how many more changes to this many keys fit into this node's log.
func (signer *Signer) keyChangesLeft(keys int) (int, error) {
	value, err := signer.deps.Store.Ledgers().State(signer.deps.Me.ID, "keys") // see package ledger
	if err != nil {
		return 0, err
	}
	var state struct {
		Spent int `json:"spent"`
	}
	err = json.Unmarshal(value, &state)
	return (maxKeyBytes - state.Spent) / keyChangeCost(keys), err
}

// checkRotation returns an error if a rotation to this many keys would use the reserve for recoveries.
func (signer *Signer) checkRotation(keys int) error {
	left, err := signer.keyChangesLeft(keys)
	if err != nil || left > reservedRecoveries {
		return err
	}
	return fmt.Errorf("%w: %s", api.ErrBadRequest, keyWarning(left))
}

// keyWarning returns the warning for the given number of remaining key changes, or "" if enough remain.
func keyWarning(left int) string {
	const move = "create a new author, and move your repositories with dockchain transfer"
	switch rotations := left - reservedRecoveries; {
	case rotations > warnAtRotations:
		return ""
	case rotations > 0:
		return fmt.Sprintf("your log is running out of rotations (%d left); rotate less often, or %s", rotations, move)
	case left > 0:
		return fmt.Sprintf("your log has no rotations left; after a theft, "+
			"dockchain author recover --void-from ENTRY still replaces your keys (%d left); to keep rotating, %s", left, move)
	}
	return "your keys can no longer change; after a theft, dockchain revoke still works, but cannot stop the thief; " + move
}
