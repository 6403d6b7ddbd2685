package swarmdefs

import (
	"fmt"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Kind classifies an Event.
type Kind int

// The kinds of events.
const (
	// Verified means that the peer's data passed the piece hash check.
	Verified Kind = iota + 1
	// BadPiece means that the peer sent corrupt data. It is banned from the torrent for the rest of the fetch.
	BadPiece
	// BadInfo means that the peer sent an info dict that does not match the infohash, or claimed a wrong length for
	// it.
	BadInfo
	// Timeout means that the peer ignored or rejected requests, or sent nothing at all.
	Timeout
	// Unreachable means that no stream to the peer could be opened.
	Unreachable
	// Garbage means that the peer violated the wire protocol.
	Garbage
)

// String names the kind as logs and metrics show it.
func (k Kind) String() string {
	switch k {
	case Verified:
		return "verified"
	case BadPiece:
		return "bad-piece"
	case BadInfo:
		return "bad-info"
	case Timeout:
		return "timeout"
	case Unreachable:
		return "unreachable"
	case Garbage:
		return "garbage"
	}
	return fmt.Sprintf("kind(%d)", int(k))
}

// An Event reports good or bad behaviour of a peer.
type Event struct {
	Kind     Kind
	Infohash metainfo.Infohash
	Bytes    int64 // verified bytes, if Kind is Verified
}
