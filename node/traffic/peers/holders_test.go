package peers

import (
	"testing"
	"testing/synctest"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestHoldersFeed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := NewHolders()
		h.Add("one")
		feed, stop := h.Feed(t.Context())
		if got := <-feed; got != peer.ID("one").String() {
			t.Errorf("first %q", got)
		}
		h.Add("one")
		h.Add("two")
		if got := <-feed; got != peer.ID("two").String() {
			t.Errorf("second %q; a holder must come once", got)
		}
		stop()
		if got, open := <-feed; open {
			t.Errorf("%q after the end", got)
		}
		synctest.Wait()
		if len(h.subscribers) != 0 {
			t.Error("the follower was not forgotten")
		}
	})
}
