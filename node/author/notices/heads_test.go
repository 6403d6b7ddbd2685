package notices

import (
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
)

func TestWhichHeadACustodianKeeps(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, stored, gossiped string
		isSigner               bool
		want                   uint64
	}{
		{"without the entries", "", "release:1 release:2", false, 0},
		{"with some", "release:1", "release:1 release:2", false, 2},
		{"with all", "release:1 release:2", "release:1 release:2", false, 3},
		{"its own", "release:1", "release:1", true, 0},
		{"a revocation", "", "release:1 revoke:1", false, 3},
		{"its own revocation", "release:1 revoke:1", "release:1", true, 3},
		{"a change of keys", "", "release:1 rotate", false, 3},
		{"a release after both", "", "release:1 revoke:1 rotate release:2", false, 4},
	} {
		local := write(t, 1, c.stored)
		s := local.open(&kv.Mem{})
		if c.isSigner {
			s.deps.Self = local.author
		}
		n := new(fakeNode).start(s, "")
		for _, p := range write(t, 1, c.gossiped).proofs {
			n.Hear(local.author, p.Encode())
		}
		n.OnLogStored(t.Context(), local.author)
		if got := s.Status(local.author).Head.Rank; got != c.want {
			t.Errorf("%s: a head of %d entries, want %d", c.name, got, c.want)
		}
	}
}
