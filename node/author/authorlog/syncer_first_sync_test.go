package authorlog

import (
	"errors"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestFirstSync(t *testing.T) {
	t.Parallel()
	f := newFirstSync()
	var connected []peer.ID
	want := func(when string, want SyncState) {
		t.Helper()
		if got := f.state(func() []peer.ID { return connected }); got != want {
			t.Errorf("%s: state %d, want %d", when, got, want)
		}
	}
	want("alone", SyncNoPeer)
	connected = []peer.ID{"a"}
	want("before the comparison starts", SyncRunning)
	f.begin("a")(errors.New("busy"))
	want("after a failure", SyncFailed)
	f.onConnect("a")
	want("after the peer has returned", SyncRunning)

	connected = []peer.ID{"a", "b"}
	endA, endB := f.begin("a"), f.begin("b")
	endB(nil)
	want("while another comparison downloads", SyncRunning)
	endA(nil)
	want("after both", SyncDone)
	f.begin("a")
	want("during a later comparison", SyncDone)
}
