package exchange

import (
	"context"
	"net"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// Types for sharing cached registry images within a group of nodes, called a site.
type (
	Around     = site.Network
	SiteConfig = site.Config
	SiteStatus = site.Status
)

// Types for the requests that nodes send to each other.
type (
	ClockStatus = peers.ClockStatus
	Operation   = peers.Operation
)

// Names of the requests that nodes send to each other, and the size limit of a blob fetched with OpBlob.
const (
	MaxDirectBlob = peers.MaxDirectBlob
	OpBlob        = peers.OpBlob
	OpChunks      = peers.OpChunks
	OpCosign      = peers.OpCosign
	OpEvidence    = peers.OpEvidence
	OpFrozen      = peers.OpFrozen
	OpGrowth      = peers.OpGrowth
	OpHead        = peers.OpHead
	OpInfo        = peers.OpInfo
	OpKeep        = peers.OpKeep
	OpLayer       = peers.OpLayer
	OpLog         = peers.OpLog
	OpReconcile   = peers.OpReconcile
	OpRelease     = peers.OpRelease
	OpReadme      = peers.OpReadme
	OpReleases    = peers.OpReleases
	OpSeek        = peers.OpSeek
	OpTime        = peers.OpTime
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

// GiveNeighbour serves a blob download on a stream that peer p opened, and closes the stream.
//
// Deprecated: Nothing replaces it. A node from package node serves these streams by itself.
func (x *Exchange) GiveNeighbour(ctx context.Context, p peer.ID, c net.Conn) {
	x.services().Site.ServeStream(ctx, p, c)
}

// Clock asks peers for their time.
func (x *Exchange) Clock(ctx context.Context) (ClockStatus, error) {
	return x.services().Peers.Clock(ctx)
}

// Connect connects to a peer by multiaddr.
func (x *Exchange) Connect(ctx context.Context, addr string) error {
	return x.services().Peers.Connect(ctx, addr)
}

// Connected must be called for each new peer. It syncs logs with the peer and, if the peer is a witness, requests
// missing cosignatures.
func (x *Exchange) Connected(p peer.ID) {
	x.services().OnConnect(p)
}

// Disconnected is called when the last connection to a peer is closed.
func (x *Exchange) Disconnected(p peer.ID) { x.services().Site.Disconnected(p) }

// ObserveSwarm records e, a peer's good or bad behavior in a BitTorrent transfer. from is the peer's ID, or the
// host:port of an ordinary BitTorrent client.
func (x *Exchange) ObserveSwarm(from string, e swarmdefs.Event) {
	x.services().Peers.ObserveSwarm(from, e)
}

// PeerScore returns the gossipsub application score of p.
func (x *Exchange) PeerScore(p peer.ID) float64 {
	return x.services().Peers.PeerScore(p)
}

// Peers lists the connected and remembered peers with their reputation.
func (x *Exchange) Peers(ctx context.Context) ([]PeerStatus, error) {
	return x.services().ListPeers(ctx)
}
