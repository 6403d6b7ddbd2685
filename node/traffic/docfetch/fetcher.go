// Package docfetch requests a small document from peers and verifies it against its digest.
//
// A document is anything that fits in one response of the direct protocol, such as a manifest, a README or an
// attachment. The caller chooses the wire operation and which peers to ask: one ([Fetcher.From]), or all likely
// holders at once ([Fetcher.Search]). Nothing is stored.
package docfetch

import (
	"context"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation"
)

// ErrNoHolder means that no peer sent the document.
var ErrNoHolder = fmt.Errorf("%w: no node that can be reached has it now", api.ErrNotFound)

// Network sends a request to one peer and returns the response, whose size it limits by the type of request.
type Network interface {
	Request(ctx context.Context, to peer.ID, op string, body []byte) ([]byte, error)
}

// Peers finds peers and records how they behave. It is a subset of peers.Peers.
type Peers interface {
	EachPeer(ctx context.Context, key []byte, f func(peer.ID), enough func() bool)
	Penalize(p peer.ID, what reputation.Event)
	Reward(p peer.ID, bytes int64, took time.Duration)
}

// A Request describes a document and how to ask a peer for it.
type Request struct {
	Op   string // name of the peer request that returns the document
	Body []byte // encoded body of the request

	Digest digest.Digest
	Size   *int64 // the document's expected size in bytes; nil if unknown

	Timeout time.Duration    // how long to wait for each peer; zero means no limit
	Penalty reputation.Event // reputation penalty for a peer that sends the wrong content
	Reward  bool             // whether the right bytes improve a peer's reputation
}

// matches reports whether b is the content that r asks for. It returns false if r's digest is invalid.
func (r Request) matches(b []byte) bool {
	if r.Size != nil && int64(len(b)) != *r.Size {
		return false
	}
	return r.Digest.Validate() == nil && r.Digest.Algorithm().FromBytes(b) == r.Digest
}

// A Document is a verified response.
type Document struct {
	Data []byte
	Peer peer.ID // the sender
}

// A Fetcher requests documents from peers. It has no state, and no request outlives the call that made it.
type Fetcher struct {
	net   Network
	peers Peers
}

// New returns a Fetcher that sends its requests over net.
func New(net Network, peers Peers) Fetcher { return Fetcher{net: net, peers: peers} }

// From requests the document from p. If p sends other bytes, From penalizes it and returns [api.ErrMalformed].
func (f Fetcher) From(ctx context.Context, p peer.ID, req Request) (Document, error) {
	if req.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, req.Timeout)
		defer cancel()
	}
	start := time.Now()
	b, err := f.net.Request(ctx, p, req.Op, req.Body)
	if err != nil {
		return Document{}, err
	}
	if !req.matches(b) {
		f.peers.Penalize(p, req.Penalty)
		return Document{}, fmt.Errorf("%w: the bytes are not %s", api.ErrMalformed, req.Digest)
	}
	if req.Reward {
		f.peers.Reward(p, int64(len(b)), time.Since(start))
	}
	return Document{Data: b, Peer: p}, nil
}
