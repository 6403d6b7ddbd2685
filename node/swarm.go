package node

import (
	"context"
	"net"
	"net/netip"

	"github.com/dockchains/dockchain/node/bandwidth"
	"github.com/dockchains/dockchain/node/internal/lazypull"
	"github.com/dockchains/dockchain/node/internal/release/images"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// bitTorrent is the part of swarm.Swarm that a Node uses. With the concrete type, every package that uses Node would
// recompile the torrent library's generic code, which takes seconds.
type bitTorrent interface {
	images.Swarm
	images.LayerOpener
	bandwidth.Swarm
	lazypull.Swarm

	Run(ctx context.Context) error
	Addr() string
	Accept(from string, c net.Conn)
	AskMainline(ctx context.Context, key [20]byte, port uint16, heard func(netip.AddrPort)) error

	Paused() bool
	ClassOf(addr netip.Addr, relayed bool) swarm.Class
	ClientAt(addr netip.Addr) swarm.Class
	AwaitTurn(ctx context.Context, class swarm.Class, n int) error
	AwaitUpload(ctx context.Context, class swarm.Class, n int)
	Downloaded(class swarm.Class, n int)
}
