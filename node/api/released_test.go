package api

import (
	"flag"
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/testnet/released"
)

var update = flag.Bool("update", false, "add what is new to the promises")

// Every released error code keeps its HTTP status and its exit code.
func TestReleasedCodes(t *testing.T) {
	t.Parallel()
	var current []string
	for _, p := range Problems() {
		if p.Code != "" {
			current = append(current, fmt.Sprintf("%s, status %d, exit %d", p.Code, p.Status, p.Exit))
		}
	}
	released.CompareLines(t, "../../testnet/released/testdata/codes.txt", *update, current)
}
