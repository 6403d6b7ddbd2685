package swarm

import (
	"reflect"
	"unsafe"

	"github.com/anacrolix/torrent"
)

// The library never has more requests under way with a peer than twice as many as
// it made the last time it looked for some. It looks at each "have", and where it
// finds nothing to ask for just then, that is none: from a node far away that tells
// of one piece after another it would ask for one or two at a time, for ever. So it
// is made to believe that it asked for a whole window the last time; the window
// bounds what it asks for.
//
// What it believes is a field of its own that it lets nobody set.

// maxThrottledBytes is how many bytes more than a peer may owe the library asks it for: it finds out
// less often what to ask for then, but each time that one may go, all that wait are looked at.
const maxThrottledBytes = 4 << 20

// peakRequests is where in a connection that field is.
type peakRequests struct {
	offset uintptr
	known  bool // the library has it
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

// of is the field of a connection. The client's lock guards it.
func (p peakRequests) of(pc *torrent.PeerConn) *int {
	return (*int)(unsafe.Add(unsafe.Pointer(pc), p.offset))
}

// pace bounds what is asked at one time of a peer: what one owes for long, none of the
// others is asked for. It is called before the library acts on a message, under its lock.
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

// paceClient bounds what is asked of an ordinary client. One that has earned little is asked
// for all it may owe at once, so that it is known whose bytes a piece is made of.
func (s *Swarm) paceClient(pc *torrent.PeerConn) {
	t := pc.Torrent()
	if t == nil {
		return
	}
	f := s.fetchOf(Infohash(t.InfoHash()))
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

// pieceLength is that of a torrent, 0 if it is not fetched.
func (s *Swarm) pieceLength(ih Infohash) int64 {
	if f := s.fetchOf(ih); f != nil {
		return f.blame.pieceLength()
	}
	return 0
}
