package views

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Limits of the lists in [api.Publishing] and [api.Keeping]. Their totals count everything.
const (
	maxRows  = 50 // repositories or authors
	maxNames = 5  // tags in one row
)

// keptImages is the part of [retention.Pinner] that a RoleReader uses.
type keptImages interface {
	OwnCopies(context.Context) ([]retention.TagCopies, error)
	FollowsPattern() bool
	Kept(context.Context) (map[ledger.AuthorID]retention.KeptImages, error)
	KeptBytes() (byAuthor map[ledger.AuthorID]int64, total int64)
}

// RoleReaderDeps are the dependencies of a [RoleReader].
type RoleReaderDeps struct {
	Pinner      keptImages
	Net         peers.Network
	OwnKeeper   func() signing.KeeperContact
	OwnRegistry func() string // the registry that is the author's keeper, or ""
	IsKeeper    func() bool
	Refusals    func() []keeper.Refusal
	NameOf      func(ledger.AuthorID) string
	HasLog      func(ledger.AuthorID) bool
}

// A RoleReader describes a node as an author's machine, and as a keeper. It sends no request to anybody.
type RoleReader struct{ deps RoleReaderDeps }

// NewRoleReader returns a RoleReader.
func NewRoleReader(deps RoleReaderDeps) *RoleReader { return &RoleReader{deps} }
