package peers

import (
	"context"
	"errors"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
)

// Network is the part of the peer-to-peer host that services use. It is never nil: an offline node has an
// offline.Network.
type Network interface {
	// IsOnline reports whether the node takes part in the network. It never changes, and is true even while no peer is
	// connected.
	IsOnline() bool
	ID() peer.ID
	Connect(ctx context.Context, addrs ...string) error // addrs must belong to one peer
	Connected() []peer.ID
	PeerInfos() []PeerInfo
	Publish(ctx context.Context, data []byte) error
	PublishEvidence(ctx context.Context, data []byte) error
	Provide(ctx context.Context, key []byte) error
	// ProvideAll announces many keys together, in the background.
	ProvideAll(keys ...[]byte) error
	// Holders returns one address for each of up to max cached providers of key. It sends no requests.
	Holders(key []byte, max int) []string
	FindProviders(ctx context.Context, key []byte, max int) <-chan peer.AddrInfo
	StopProvide(key []byte)
	PutValue(ctx context.Context, key string, value []byte) error
	StopValue(key string)
	GetValue(ctx context.Context, key string) ([]byte, error)
	Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error)
}

// A Seeker finds nodes that the network's own lookups cannot reach.
type Seeker interface {
	// SeekPeers makes a node without an outside peer search for the network again. It does not block.
	SeekPeers()
	// IsDialling reports whether the node is dialling peers in order to join the network. Retries do not count.
	IsDialling() bool
	// Call connects to a node behind NAT without a relay. It tries until ctx is done, and meanwhile calls report with the
	// reason why it has not succeeded yet.
	Call(ctx context.Context, id peer.ID, report func(error)) error
}

// ErrBusy matches the error of a request that a peer refused for lack of capacity.
var ErrBusy = errors.New("peer is busy")

// Pause reports whether the user has paused downloads from peers. A nil Pause is never active.
type Pause func() bool

// Active reports whether downloads are paused now.
func (p Pause) Active() bool { return p != nil && p() }

// PeerInfo is a connected peer as the host sees it.
type PeerInfo struct {
	ID     peer.ID
	Status api.PeerStatus
}
