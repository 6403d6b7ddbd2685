package peers

import (
	"context"
	"errors"

	"github.com/libp2p/go-libp2p/core/peer"
)

// Network is the part of the peer-to-peer host that services use.
type Network interface {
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
	Status PeerStatus
}

// PeerStatus is a peer that this node knows, with its reputation and the reasons for it.
type PeerStatus struct {
	ID        string   `json:"id"`
	Addrs     []string `json:"addrs,omitempty"`
	Connected bool     `json:"connected"`
	// Name is the peer's host name. Only members of this node's site reveal it.
	Name string `json:"name,omitempty"`
	// Address is the IP:PORT of a direct connection to the peer, if there is one.
	Address string `json:"address,omitempty"`
	// Direction is "in" if the peer connected to this node, "out" if this node connected to it.
	Direction string `json:"direction,omitempty"`
	// Road is the connection's transport: "tcp", "quic", or "relay", which goes through a third node and is slow and
	// limited.
	Road    string `json:"road,omitempty"`
	Near    bool   `json:"near,omitempty"`    // the peer is on this machine or its local network
	Punched bool   `json:"punched,omitempty"` // the connection was made by NAT hole punching
	// Site is set if the peer exchanges cached images with this node: "member" if it proved that it knows the
	// site's secret, otherwise "neighbour".
	Site      string  `json:"site,omitempty"`
	LatencyMS float64 `json:"latency_ms,omitempty"`
	BytesFrom int64   `json:"bytes_from,omitempty"` // verified bytes received from the peer in the last day
	// BytesTo is the image traffic sent to the peer in the last day, since this node started.
	BytesTo int64    `json:"bytes_to,omitempty"`
	Agent   string   `json:"agent,omitempty"`
	Score   float64  `json:"score"` // the peer's reputation: -1 worst, 0 unknown, 1 best
	Reasons []string `json:"reasons,omitempty"`
}
