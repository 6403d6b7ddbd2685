package swarm

import (
	"testing"
	"time"

	pp "github.com/anacrolix/torrent/peer_protocol"
)

func TestIdleStreamsAreClosed(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	alice := tn.node("alice")
	bl := newBlob(t, 46, 1<<20)
	alice.shelf.put(bl.info, bl.source())
	v := tn.visit(t, alice, bl.ih)
	w := alice.wires.newest(peerAddr{bl.ih, "visitor"})

	await(t, "the peer's interest", func() bool { return w.uninterestedSince.Load() == nil })
	if alice.closeIdleStreams(time.Now().Add(time.Hour)); w.isClosed() {
		t.Fatal("closed the stream of a peer that wants pieces")
	}
	v.send(pp.Message{Type: pp.NotInterested})
	await(t, "the end of its interest", func() bool { return w.uninterestedSince.Load() != nil })
	if alice.closeIdleStreams(time.Now().Add(streamIdleTimeout)); !w.isClosed() {
		t.Error("an idle stream stays open")
	}
}
