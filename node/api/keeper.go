package api

import (
	"context"
	"errors"
)

// KeeperStatus describes the releases that a keeper stores for others.
type KeeperStatus struct {
	Images  int `json:"images"`  // number of images that its follow rules want
	Missing int `json:"missing"` // how many of them are not on the disk
	// Unconfirmed lists the authors who cannot sign here, because a restore or repair may have shortened their logs.
	Unconfirmed []string `json:"unconfirmed,omitempty"`
	// Presumed is set if no signer has used the node since its upgrade, so it may be a mere follower.
	Presumed bool `json:"presumed,omitempty"`
}

// SyncRequest asks whether another node has what you signed. A keeper first gets what it lacks.
//
// See [Client.Sync]. A keeper, the node that stores your log for you, first gets the entries that it lacks. Set Keeper
// to use another keeper than the node's own, as in [Way].
type SyncRequest struct {
	Keeper string `json:"keeper,omitempty"` // as in a request that signs
	// From is the first entry whose image the keeper must get too; 0 for none.
	From uint64 `json:"from,omitempty"`
	// Image is the digest of an image. Without a keeper, peers are asked for it instead of the log.
	Image string `json:"image,omitempty"`
	// NobodyElse tells a restored or repaired keeper that no other node has newer entries of your log.
	NobodyElse bool `json:"nobody_else,omitempty"`
}

// Synced says who has your log.
//
// See [Client.Sync].
type Synced struct {
	Keeper string `json:"keeper,omitempty"` // its address, with its peer id
	Size   uint64 `json:"size"`             // number of entries in the log
	Copied bool   `json:"copied"`           // the keeper or a connected peer has all of it
}

// Sync exchanges the entries of the author's log with the keeper. Without one, it asks whether a peer has them.
func (c *Client) Sync(ctx context.Context, req SyncRequest) (Synced, error) {
	return call(ctx, c, RouteSync, req)
}

// WithKeeper returns a client whose AppendProposal and AttachProof use a keeper, written as in [Way].
func (c *Client) WithKeeper(address string) *Client {
	with := *c
	with.keeper = address
	return &with
}

// Errors of signing with a keeper.
var (
	// ErrKeeperAbsent means that the author's keeper cannot be reached.
	ErrKeeperAbsent = errors.New("the keeper does not answer")
	// ErrKeeperChanged means that another peer ID answers at the keeper's address.
	ErrKeeperChanged = errors.New("the node at the keeper's address has another peer id")
	// ErrOriginalRuns means that a restored keeper has stopped, so that jobs and peers reach only its original.
	ErrOriginalRuns = errors.New("this keeper is a restored copy, and its original still runs")
	// ErrKeeperFull means that the keeper lacks space for an upload.
	ErrKeeperFull = errors.New("the keeper is full")
	// ErrKeeperRefused means that the keeper has another reason not to store something.
	ErrKeeperRefused = errors.New("the keeper refuses")
	// ErrImmutableTag means that a rule of the keeper forbids a second digest for a tag.
	ErrImmutableTag = errors.New("the keeper refuses to overwrite a tag")
	// ErrNotFollowed means that no rule of the keeper covers the author, or the release.
	ErrNotFollowed = errors.New("the keeper does not follow you")
	// ErrOldKey means that the keeper knows of a later change of keys.
	ErrOldKey = errors.New("the author has replaced this key")
	// ErrUnanswered means that a keeper may have an entry that this node lacks.
	ErrUnanswered = errors.New("a keeper may have stored your last entry without confirming it, so signing without it could freeze your log")
)
