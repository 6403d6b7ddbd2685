package api

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

type BlocksResponseBody struct {
	Blocks []Block `json:"blocks"`
}

// Block is a blocklist entry: an image, repository or author that this node neither serves nor fetches.
type Block struct {
	Kind string `json:"kind"` // what is blocked: "image", "repository" or "author"
	// ID identifies what is blocked. For an image, it is the digest, or the infohash if only a magnet link is known.
	// For a repository, it is AUTHOR-ID/REPO or HOST/REPO. For an author, it is the author's id.
	ID     string    `json:"id"`
	Name   string    `json:"name"`   // the name you gave when blocking
	Reason string    `json:"reason"` // why it is blocked; shown to clients whose request is refused
	Since  time.Time `json:"since"`
}

// Refusal returns the error for a request for the image ref that this blocklist entry forbids.
func (b Block) Refusal(ref string) error {
	return &RejectedError{Ref: ref, Verdict: ledger.Verdict{Reasons: []ledger.Reason{BlockedReason(b.Name, b.Reason)}}}
}

// BlockRequest asks the node to stop serving and fetching an image, a repository or an author's images.
//
// See [Client.Block]. Set Target to an image, a repository or an author. Reason is shown to clients whose request is
// refused.
type BlockRequest struct {
	// Target is an image (a name with a tag, a digest or a magnet link), a repository or an author.
	Target string `json:"target"`
	Reason string `json:"reason"` // one line of at most 500 characters, which guests can read
}

// Blocks returns the blocklist, newest first.
func (c *Client) Blocks(ctx context.Context) ([]Block, error) {
	res, err := call(ctx, c, RouteBlocks, None{})
	return res.Blocks, err
}

// Block stops the node from serving or fetching an image, a repository, or an author's images.
func (c *Client) Block(ctx context.Context, req BlockRequest) (Block, error) {
	return call(ctx, c, RouteBlock, req)
}

// Unblock removes target, an image, repository or author, from the blocklist.
func (c *Client) Unblock(ctx context.Context, target string) (Block, error) {
	return call(ctx, c, RouteUnblock, TargetParams{target})
}
