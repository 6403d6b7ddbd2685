package swarm

import (
	"reflect"

	"github.com/anacrolix/torrent"
	typedRoaring "github.com/anacrolix/torrent/typed-roaring"
)

// forgetPieces clears the pieces of a connection that closes before the info dict arrives. The torrent library lists
// the connection a moment longer. If the dict arrived then, the pieces would stay counted and the library would panic
// on closing the torrent. The torrent client's lock is held.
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

// peerPieceFields returns pointers to the torrent library's unexported record of a peer's pieces, or nil if the fields
// no longer exist.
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
