package swarm

import (
	"reflect"
	"unsafe"

	"github.com/anacrolix/torrent"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// The library limits a peer's pending requests to twice the number that it made in its previous update. It updates on
// every "have", often with nothing to request, so a distant super-seeder would never get more than one or two requests
// at a time. This file overwrites that unexported field, peakRequests, with the full request window.

// maxThrottledBytes is how many bytes the torrent library may request beyond a peer's limit of unverified data.
// requestThrottle queues the excess. A larger value makes the library recompute its requests less often, but lengthens
// that queue.
const maxThrottledBytes = 4 << 20

// peakRequests locates the unexported field torrent.PeerConn.peakRequests, which the swarm overwrites so that the
// torrent library sends more requests at once.
type peakRequests struct {
	offset uintptr
	known  bool // this version of the torrent library has the field
}

func findPeakRequests() peakRequests {
	t := reflect.TypeFor[torrent.PeerConn]()
	f, ok := t.FieldByName("peakRequests")
	if !ok || f.Type.Kind() != reflect.Int {
		return peakRequests{}
	}
	p := peakRequests{known: true}
	for _, i := range f.Index {
		if t.Kind() != reflect.Struct {
			return peakRequests{}
		}
		step := t.Field(i)
		p.offset += step.Offset
		t = step.Type
	}
	return p
}

// of returns a pointer to pc's peakRequests field. The torrent client's lock guards it.
func (p peakRequests) of(pc *torrent.PeerConn) *int {
	return (*int)(unsafe.Add(unsafe.Pointer(pc), p.offset))
}

// pace limits the pending requests to a peer, because blocks queued at a slow peer are not requested from others. It
// runs under the torrent client's lock before each message is handled.
func (s *Swarm) pace(pc *torrent.PeerConn) {
	addr, ours := pc.RemoteAddr.(peerAddr)
	if !ours {
		if addr, ours = parsePeerAddr(pc.RemoteAddr.String()); !ours {
			s.paceClient(pc)
			return
		}
	}
	w := s.wires.newest(addr)
	f := s.fetchOf(addr.ih)
	if w == nil || f == nil {
		return
	}
	piece := f.blame.pieceLength()
	s.setMaxRequests(pc, int(min(max(w.flow.window(), 2*piece), w.flow.requestLimit(piece)+maxThrottledBytes)/f.chunk))
}

func (s *Swarm) setMaxRequests(pc *torrent.PeerConn, requests int) {
	pc.PeerMaxRequests = requests
	if s.peak.known {
		*s.peak.of(pc) = requests
	}
}

// paceClient sets how many requests may be pending at a standard BitTorrent client. If its limit of unverified data
// allows fewer than it accepts, they are all sent at once, so that each piece has a single sender.
func (s *Swarm) paceClient(pc *torrent.PeerConn) {
	t := pc.Torrent()
	if t == nil {
		return
	}
	f := s.fetchOf(metainfo.Infohash(t.InfoHash()))
	name := peerName(pc.RemoteAddr)
	in := s.clientConns.newest(name)
	if f == nil || in == nil {
		return
	}
	takes := f.peers.maxRequests(name)
	if allowed := int(in.flow.requestLimit(f.blame.pieceLength()) / f.chunk); allowed < takes {
		s.setMaxRequests(pc, allowed)
		return
	}
	pc.PeerMaxRequests = takes
}

// pieceLength returns a torrent's piece length, or 0 if it is not being fetched.
func (s *Swarm) pieceLength(ih metainfo.Infohash) int64 {
	if f := s.fetchOf(ih); f != nil {
		return f.blame.pieceLength()
	}
	return 0
}
