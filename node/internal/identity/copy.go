package identity

import (
	"context"
	"time"
)

// Copies knows of other nodes that run with this node's keys, from a copy of its data
// directory.
type Copies interface {
	// Copies are those that were seen lately.
	Copies() []Copy
	// SeekCopies asks peers who is there now.
	SeekCopies(ctx context.Context) []Copy
}

// Copy is another node that runs with this node's keys.
type Copy struct {
	Addr string `json:"addr"` // multiaddr, as seen by SeenBy
	// SeenBy is the peer that is connected to both; none: the node is on the local network.
	SeenBy string `json:"seen_by,omitempty"`
	Signs  bool   `json:"signs"` // it signs as this node's author, with the same key
	// It changed the keys of the author, and continues without this node.
	Decided bool      `json:"decided,omitempty"`
	Peer    string    `json:"peer,omitempty"` // its peer id, if it differs from this node's
	Seen    time.Time `json:"seen"`           // when it was last seen
}

// Where tells it in words.
func (c Copy) Where() string {
	if c.Peer != "" {
		return c.Addr + ", peer " + c.Peer
	}
	if c.SeenBy == "" {
		return c.Addr + ", on the local network"
	}
	return c.Addr + ", as seen by peer " + c.SeenBy
}
