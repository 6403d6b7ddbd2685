package swarm

import "github.com/dockchains/dockchain/p2p/swarm/swarmdefs"

// The values that a Swarm takes and returns.
type (
	// A Job is one torrent to fetch.
	Job = swarmdefs.Job
	// Progress is a snapshot of a running fetch.
	Progress = swarmdefs.Progress
	// A Result describes the outcome of a fetch.
	Result = swarmdefs.Result
	// An Extent is the byte range [From, To).
	Extent = swarmdefs.Extent
	// An Event reports good or bad behaviour of a peer.
	Event = swarmdefs.Event
	// Kind classifies an Event.
	Kind = swarmdefs.Kind
	// A Class is a category of peers with its own rate limits.
	Class = swarmdefs.Class
	// Rates holds upload and download limits in bytes per second. 0 means unlimited.
	Rates = swarmdefs.Rates
	// Limits holds bandwidth limits. They cover all BitTorrent traffic, including protocol overhead, and the bytes passed
	// to AwaitUpload, AwaitTurn and Downloaded.
	Limits = swarmdefs.Limits
	// Traffic holds the byte totals and the current connection count of one class of peers.
	Traffic = swarmdefs.Traffic
	// Stats holds a swarm's current gauges and its counters since New.
	Stats = swarmdefs.Stats
)

// The kinds of events.
const (
	// Verified means that the peer's data passed the piece hash check.
	Verified = swarmdefs.Verified
	// BadPiece means that the peer sent corrupt data. It is banned from the torrent for the rest of the fetch.
	BadPiece = swarmdefs.BadPiece
	// BadInfo means that the peer sent an info dict that does not match the infohash, or claimed a wrong length for
	// it.
	BadInfo = swarmdefs.BadInfo
	// Timeout means that the peer ignored or rejected requests, or sent nothing at all.
	Timeout = swarmdefs.Timeout
	// Unreachable means that no stream to the peer could be opened.
	Unreachable = swarmdefs.Unreachable
	// Garbage means that the peer violated the wire protocol.
	Garbage = swarmdefs.Garbage
)

// The classes of peers.
const (
	// LAN is any peer on a directly attached private network.
	LAN = swarmdefs.LAN
	// Node is a dockchain node outside the LAN.
	Node = swarmdefs.Node
	// Client is a standard BitTorrent client outside the LAN.
	Client = swarmdefs.Client
	// Relay is a dockchain node reached through a relay.
	Relay = swarmdefs.Relay
	// NumClasses is the number of peer classes, for sizing arrays that a Class indexes.
	NumClasses = swarmdefs.NumClasses
)

// MinRate is the lowest allowed rate limit, in bytes per second. Below it, a block takes so long that peers time out.
const MinRate = swarmdefs.MinRate

// Classes returns all classes in order.
func Classes() []Class { return swarmdefs.Classes() }

// ClassNamed finds a class by its name.
func ClassNamed(name string) (Class, bool) { return swarmdefs.ClassNamed(name) }
