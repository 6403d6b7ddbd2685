package evidence

import (
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

// Replaced reports whether one of the two conflicting versions of the log was signed with keys that the author had
// already rotated out at that log size. Its signer then has only the old keys, and the fork is no reason to freeze the
// log. seen supplies the author's key history. It must be verified and carry the latest known checkpoint.
func (f *Fork) Replaced(seen *ledger.Proved) (bool, error) {
	if seen.Author() != f.Author {
		return false, fmt.Errorf("comparing keys with those of %s: %w", seen.Author(), ledger.ErrWrongAuthor)
	}
	for _, side := range []Side{f.Older, f.Newer} {
		now, err := seen.KeysAt(side.Size)
		if err != nil {
			return false, fmt.Errorf("comparing keys: %w", err)
		}
		if sameKeys(now, side.Keys) {
			continue
		}
		for _, event := range append(slices.Clip(seen.KeyEvents), ledger.KeyEvent{Index: seen.Index}) {
			before, err := seen.KeysAt(event.Index)
			if err != nil {
				return false, fmt.Errorf("comparing keys: %w", err)
			}
			if event.Index < side.Size && sameKeys(before, side.Keys) {
				return true, nil
			}
		}
	}
	return false, nil
}

func sameKeys(a, b ledger.KeyState) bool {
	return a.Threshold == b.Threshold && slices.Equal(a.Keys, b.Keys)
}
