package multinet

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// A Network is one of the peer-to-peer networks that a node has joined. In a []Network, the node's default network
// comes first.
type Network struct {
	Name    string
	Private bool
	// Err is why the network cannot be opened. If it is set, Index and Blocks are nil.
	Err    error
	Index  Index
	Blocks BlockStore
}

// An Index reports what one network knows. [LocalIndex] implements it.
type Index interface {
	// Image looks up a digest, a digest prefix, or a magnet link.
	Image(ctx context.Context, id string) (Presence, error)
	// HasAuthor looks up a full or short author id.
	HasAuthor(ctx context.Context, id string) (bool, error)
	HasThread(ctx context.Context, id string) (bool, error)
	// Unreleased returns the digest of an image that was pushed under name and not released, or "".
	Unreleased(ctx context.Context, name string) (digest.Digest, error)
}

// Presence is what a network knows about an image.
type Presence struct {
	Stored   bool // the image's manifest is stored on this node
	Listed   bool // the command "dockchain images" lists the image
	Released bool // an author's log has an entry that publishes or shares the image
	Signed   bool // this node's author has released, shared, endorsed or attested it
}

// A BlockStore holds the blocklist of one network. [retention.Collector] implements it.
type BlockStore interface {
	Block(context.Context, api.BlockRequest) (api.Block, error)
	Unblock(ctx context.Context, target string) (api.Block, error)
	BlockRecords() []authorlog.BlockRecord
	AdoptBlock(context.Context, authorlog.BlockRecord) error
}
