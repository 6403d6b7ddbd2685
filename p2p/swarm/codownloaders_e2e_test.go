//go:build e2e

package swarm

import (
	"testing"
)

// Nodes that fetch from one standard seeder trade pieces, so the seeder sends little more than one copy.
func TestPlainHerd(t *testing.T) {
	t.Parallel()
	bl := newBlob(t, 96, 24<<20)
	st := newStranger(t, bl, 4<<20)
	_, _ = plainHerd(t, bl, st, 4, 0, nil)
	if sent := st.sent(); sent > 24<<20*3/2 {
		t.Errorf("the client sent %d bytes of %d to four nodes", sent, 24<<20)
	}
}
