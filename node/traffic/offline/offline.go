// Package offline provides the network and the swarm of a node that a command has opened without running it. They have
// no peers, sockets or goroutines. Lookups find nothing, announcements have no effect, and requests fail at once with
// [api.ErrOffline].
//
// An empty lookup here means that nobody was asked. A service that would report it as "nobody has it", or that would
// wait for a peer to appear, first calls [peers.Network.IsOnline].
package offline

import (
	"context"
	"crypto/ed25519"
	"net"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// Network is a network without peers. It implements [peers.Network] and [peers.Seeker], and the views of the host that
// the packages site, identity and members declare.
type Network struct{}

func (Network) IsOnline() bool                            { return false }
func (Network) ID() peer.ID                               { return "" }
func (Network) Connected() []peer.ID                      { return nil }
func (Network) PeerInfos() []peers.PeerInfo               { return nil }
func (Network) Holders([]byte, int) []string              { return nil }
func (Network) IsDialling() bool                          { return false }
func (Network) IsNear(peer.ID) bool                       { return false }
func (Network) IsNamed(peer.ID) bool                      { return false }
func (Network) Card(peer.ID) []byte                       { return nil }
func (Network) Copies() []api.Copy                        { return nil }
func (Network) SeekCopies(context.Context) []api.Copy     { return nil }
func (Network) MemberKeys() map[peer.ID]ed25519.PublicKey { return nil }

func (Network) FindProviders(context.Context, []byte, int) <-chan peer.AddrInfo {
	none := make(chan peer.AddrInfo)
	close(none)
	return none
}

func (Network) Publish(context.Context, []byte) error          { return nil }
func (Network) PublishEvidence(context.Context, []byte) error  { return nil }
func (Network) Provide(context.Context, []byte) error          { return nil }
func (Network) ProvideAll(...[]byte) error                     { return nil }
func (Network) PutValue(context.Context, string, []byte) error { return nil }
func (Network) StopProvide([]byte)                             {}
func (Network) StopValue(string)                               {}
func (Network) SeekPeers()                                     {}
func (Network) Favour(peer.ID)                                 {}

func (Network) Connect(context.Context, ...string) error              { return api.ErrOffline }
func (Network) Call(context.Context, peer.ID, func(error)) error      { return api.ErrOffline }
func (Network) Meet(peer.ID, []byte) error                            { return api.ErrOffline }
func (Network) GetValue(context.Context, string) ([]byte, error)      { return nil, api.ErrOffline }
func (Network) OpenStream(context.Context, peer.ID) (net.Conn, error) { return nil, api.ErrOffline }

func (Network) Request(context.Context, peer.ID, string, []byte) ([]byte, error) {
	return nil, api.ErrOffline
}

// Swarm is a BitTorrent client without peers. It implements seed.Swarm.
type Swarm struct{}

func (Swarm) Seed(context.Context, []byte, []metainfo.Source) error { return nil }
func (Swarm) Unseed(metainfo.Infohash)                              {}
func (Swarm) Keep(metainfo.Infohash, bool)                          {}

func (Swarm) Fetch(context.Context, swarmdefs.Job) (swarmdefs.Result, error) {
	return swarmdefs.Result{}, api.ErrOffline
}
