package notices

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
)

// publicRouter expects outside nodes. Only the peer "neighbour" is not one.
type publicRouter struct{ *fakeNode }

func (publicRouter) ExpectsOutside() bool     { return true }
func (publicRouter) IsOutside(p peer.ID) bool { return p != "neighbour" }

func TestFileDateOfPeer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const june, july, now = "1999-06-01T00:00:00Z", "1999-07-01T00:00:00Z", "2000-01-01T00:00:00Z"
		const none = "0001-01-01T00:00:00Z"
		local := write(t, 1, "release:1")
		for _, c := range []struct {
			name     string
			imported bool // from a file of June
			from     peer.ID
			size     int
			dates    []string
			want     string
		}{
			{"the latest counts", false, "neighbour", 2, []string{june, july, june}, july},
			{"in the future", false, "neighbour", 2, []string{"2999-01-01T00:00:00Z"}, now},
			{"before the year 0 in UTC", false, "neighbour", 2, []string{"0000-01-01T00:00:00+01:00"}, none},
			{"of a shorter log", false, "neighbour", 1, []string{july}, none},
			{"from outside", false, "stranger", 2, []string{july}, none},
			{"later than the node's own", true, "neighbour", 2, []string{july}, june},
		} {
			s := local.open(&kv.Mem{})
			n := new(fakeNode).start(s, "")
			n.deps.Router = publicRouter{n}
			if c.imported {
				if _, err := s.SetFileDate(local.author, FileDate{2, time.Date(1999, 6, 1, 0, 0, 0, 0, time.UTC)}); err != nil {
					t.Fatal(err)
				}
			}
			for _, date := range c.dates {
				req := fmt.Appendf(nil, `{"author":%q,"file":{"size":%d,"written":%q}}`, local.author, c.size, date)
				if _, err := n.Handle(t.Context(), c.from, req); err != nil {
					t.Fatal(err)
				}
			}
			if got := n.fileDateFor("neighbour", local.author).Written.Format(time.RFC3339); got != c.want {
				t.Errorf("%s: the date is %s, want %s", c.name, got, c.want)
			}
			if got := n.fileDateFor("stranger", local.author); got.Size > 0 {
				t.Errorf("%s: an outside peer gets %v, want no date", c.name, got)
			}
			n.runFor(t, 0)
		}
	})
}
