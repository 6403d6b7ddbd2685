package exchange

import (
	"context"
	"net"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/peers"
)

// Operations returns the handlers for requests from peers.
func (x *Exchange) Operations() []peers.Operation {
	ops := x.services().Operations()
	for i := range ops { // a handler that Config.Join registers must reach the services that are built after it
		ops[i].Answer = func(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
			return x.services().Operations()[i].Answer(ctx, from, req)
		}
	}
	return ops
}

// GiveNeighbour serves a stream that a peer opened to take a blob, and closes it.
func (x *Exchange) GiveNeighbour(ctx context.Context, p peer.ID, c net.Conn) {
	x.services().Site.ServeStream(ctx, p, c)
}
