package sealing

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Deps are the services that a [Sealer] uses.
type Deps struct {
	Me      *identity.Author
	Store   kv.Bucket
	Ledger  *ledger.Ledger
	Clock   clock.Source
	Net     peers.Network
	Pause   peers.Pause
	Peers   *peers.Peers
	Catalog catalog
	Syncer  syncer
	Signer  signer
	Sources signing.Sources // resolve the images that documents are about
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
	BuildAttest(context.Context, api.AttestRequest, signing.Sources) (*ledger.Attest, error)
}

// A catalog reads the stored logs and names their authors. [authorlog.Catalog] implements it.
type catalog interface {
	Subscribe(func([]*ledger.Entry))
	EntryAt(store.EntryAt) (e *ledger.Entry, whyVoid string, err error)
	EachAttest(subject digest.Digest, by ledger.AuthorID, f func(a *ledger.Attest, index uint64, valid bool) bool) error
	DisclosuresOf(store.EntryAt, sealed.Seal) (all []authorlog.Disclosure, people []ledger.AuthorID, err error)

	ResolveAuthor(name string) (ledger.AuthorID, error)
	NameOf(ledger.AuthorID) string
	NamesOf([]ledger.AuthorID) []string
	Trusts(ledger.AuthorID) (bool, error)
}
