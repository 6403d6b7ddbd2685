package talk

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Deps are the services that a [Talk] uses.
type Deps struct {
	Me      *identity.Author
	Store   kv.Bucket
	Entries entryIndex
	Ledger  *ledger.Ledger
	Clock   clock.Source
	Net     peers.Network
	Pause   peers.Pause
	Peers   *peers.Peers
	Catalog catalog
	Syncer  syncer
	Signer  signer

	// IsFrozen reports whether an author's log is frozen.
	IsFrozen func(ledger.AuthorID) bool
	// VouchesFor returns how many of the people whom the user trusts currently vouch for an author.
	VouchesFor func(ledger.AuthorID) (int, error)
	// Circle returns the authors whom the user trusts, directly or by recommendation, sorted by ID.
	Circle func() []ledger.AuthorID
	// Key returns this node's signing key, which may be one of several keys of its author.
	Key func() (ledger.Key, error)
}

// An entryIndex finds log entries by what they refer to. [store.Store] implements it.
type entryIndex interface {
	EachAbout(subject string, by ledger.AuthorID, yield func(store.EntryAt) bool) error
	ReleasesOfDigestBy(digest.Digest, ledger.AuthorID) ([]store.ReleaseAt, error)
}

// A syncer downloads logs from peers. [authorlog.Syncer] implements it.
type syncer interface {
	FetchLog(context.Context, ledger.AuthorID) bool
	Refresh(context.Context, ledger.AuthorID) (whole bool, err error)
}

// A signer appends to this node's log. [signing.Signer] implements it.
type signer interface {
	AppendStatement(
		ctx context.Context, st ledger.Statement, opts api.Way, exists func() (uint64, bool, error),
	) (api.Said, error)
	IsRetired(ledger.AuthorID) (bool, error)
}

// A catalog reads the stored logs and names their authors. [authorlog.Catalog] implements it.
type catalog interface {
	Subscribe(func([]*ledger.Entry))
	EntryAt(store.EntryAt) (e *ledger.Entry, whyVoid string, err error)
	Newest(ctx context.Context, author ledger.AuthorID, repo string, match func(tag string) bool) (index.Record, error)

	ResolveAuthor(name string) (ledger.AuthorID, error)
	NameOf(ledger.AuthorID) string
	ParseTarget(string) (authorlog.Target, error)
}
