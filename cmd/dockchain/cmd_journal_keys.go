package main

import (
	"fmt"

	"github.com/dockchains/dockchain/node/api"
)

// replacedKeysLines returns the warning for a proof whose signing keys were replaced, or nil.
func replacedKeysLines(p api.ProvedStretch) []string {
	if p.KeysReplacedBy == 0 {
		return nil
	}
	return []string{
		fmt.Sprintf("the keys that signed it were replaced, by entry %d of the author's log", p.KeysReplacedBy),
		"an offline check cannot exclude that somebody with the old keys forged these entries, even after that change",
	}
}
