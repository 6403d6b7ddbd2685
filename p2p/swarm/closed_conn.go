package swarm

import (
	"reflect"

	"github.com/anacrolix/torrent"
	typedRoaring "github.com/anacrolix/torrent/typed-roaring"
)

// forgetPieces has a connection that is closed before the info dict has come claim no pieces. It stays in the library's list
// for a moment. If the dict came in that moment, its pieces would be counted for ever, and the library would panic
// when the torrent is closed. The client's lock is held.
func forgetPieces(p *torrent.Peer) {
	pc, ok := p.TryAsPeerConn()
	if !ok || p.Torrent() == nil || p.Torrent().Info() != nil {
		return
	}
	if all, some := peerPieceFields(pc); all != nil && some != nil {
		*all = false
		some.Clear()
	}
}

// peerPieceFields finds what a peer says it has, which the library does not export. They are nil if it has other fields now.
func peerPieceFields(pc *torrent.PeerConn) (all *bool, some *typedRoaring.Bitmap[int]) {
	field := func(name string) any {
		f := reflect.ValueOf(pc).Elem().FieldByName(name)
		if !f.IsValid() {
			return nil
		}
		return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Interface()
	}
	all, _ = field("peerSentHaveAll").(*bool)
	some, _ = field("_peerPieces").(*typedRoaring.Bitmap[int])
	return all, some
}
