package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Types for searching and describing released images.
type (
	Alias           = authorlog.Alias
	Attestation     = authorlog.Attestation
	AttestedContent = authorlog.AttestedContent
	Endorsement     = authorlog.Endorsement
	Found           = authorlog.Found
	Shared          = authorlog.Shared
	SaidDigest      = authorlog.SaidDigest
	Likeness        = authorlog.Likeness
	Move            = authorlog.Move
	Opinions        = authorlog.Opinions
	Owner           = authorlog.Owner
	SearchRequest   = authorlog.SearchRequest
	Shown           = authorlog.Shown
	ShownBlob       = authorlog.ShownBlob
	Voucher         = authorlog.Voucher
)

// The Owner constants say whom an image name belongs to. SelfAuthor stands for this node's author in image names.
const (
	OwnerAuthor = authorlog.OwnerAuthor
	OwnerMe     = authorlog.OwnerMe
	OwnerNone   = authorlog.OwnerNone
	SelfAuthor  = authorlog.SelfAuthor
)

// Aliases lists the user's local names for authors.
func (x *Exchange) Aliases(ctx context.Context) ([]Alias, error) {
	return x.services().Catalog.Aliases(ctx)
}

// OwnerOf reports whether first, the first path component of an image name, refers to this node's author, to another
// author, or to no author.
func (x *Exchange) OwnerOf(first string) (Owner, error) {
	return x.services().Catalog.OwnerOf(first)
}

// RebuildIndex drops the search index and rebuilds it from the ledger. It returns the number of log entries read.
func (x *Exchange) RebuildIndex(ctx context.Context, report func(Progress)) (int, error) {
	return x.services().Catalog.RebuildIndex(ctx, report)
}

// Released reports whether the local ledger has a release of ref, valid or not. It contacts no peers.
func (x *Exchange) Released(ctx context.Context, ref string) (bool, error) {
	return x.services().Catalog.IsReleased(ctx, ref)
}

// RemoveAlias removes a local name for an author.
func (x *Exchange) RemoveAlias(ctx context.Context, name string) error {
	return x.services().Actions.People.RemoveAlias(ctx, name)
}

// SetAlias gives an author a local name.
func (x *Exchange) SetAlias(ctx context.Context, a Alias) error {
	return x.services().Actions.People.SetAlias(ctx, a)
}
