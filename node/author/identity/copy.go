package identity

import (
	"context"
	"time"
)

// Copies detects other nodes that run with this node's keys, from a copy of its data directory.
type Copies interface {
	// Copies returns the recently seen nodes that use this node's keys.
	Copies() []Copy
	// SeekCopies queries peers for nodes that are using this node's keys right now.
	SeekCopies(ctx context.Context) []Copy
}

// Copy is another node that runs with this node's keys.
type Copy struct {
	Addr string `json:"addr"` // the other node's multiaddr, as seen by the peer that reported it
	// SeenBy is the peer that reported the other node, being connected to it and to this one. It is empty if the other
	// node was found on the local network.
	SeenBy string `json:"seen_by,omitempty"`
	Signs  bool   `json:"signs"` // whether the other node signs as this node's author, with the same key
	// Decided means that the other node has rotated the author's keys, so this node can no longer sign.
	Decided bool      `json:"decided,omitempty"`
	Peer    string    `json:"peer,omitempty"` // the other node's peer id, if it differs from this node's
	Seen    time.Time `json:"seen"`           // when the other node was last seen
}

// Where describes for the user where the other node with this node's keys is running.
func (c Copy) Where() string {
	if c.Peer != "" {
		return c.Addr + ", peer " + c.Peer
	}
	if c.SeenBy == "" {
		return c.Addr + ", on the local network"
	}
	return c.Addr + ", as seen by peer " + c.SeenBy
}
