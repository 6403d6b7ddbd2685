// Package sealing seals documents and the copies of this machine's journal, opens them, and discloses them to others. Package
// sealed has the formats.
//
// The reader's key is the file author/reader.key, as age writes it. Sealed documents are papers of the kind "sealed". Their author
// keeps them, and so does everybody for whom they are, whether the image is here or not. Until one has come, the bucket store.Storage has
//
//	sealed-wanted/AUTHOR/ENTRY
package sealing

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/attachments"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/sealed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/typed"
)

// Config says where things are, and who can open copies of the journal.
type Config struct {
	Home    string
	KeyFile string
	Sources authorlog.Sources // of the images that documents are about
	Journal Trustees          // none: copies are plain
}

// Deps are the dependencies of [Sealer].
type Deps struct {
	Me      *identity.Author
	Store   *store.Store
	Ledger  *ledger.Ledger
	Clock   clock.Source
	Net     peers.Network // nil offline
	Pause   peers.Pause
	Peers   *peers.Peers
	Catalog *authorlog.Catalog
	Syncer  *authorlog.Syncer
	Signer  *authorlog.Signer
}

// Sealer is the room.
type Sealer struct {
	deps  Deps
	cfg   Config
	log   *slog.Logger
	files *attachments.Store
	wake  chan struct{}

	keyMu   sync.Mutex // while a reader's key is made
	journal ownJournal
}

// New hears of sealed documents from now on.
func New(cfg Config, deps Deps, log *slog.Logger) (*Sealer, error) {
	network := attachments.Deps{Net: deps.Net, Pause: deps.Pause, Peers: deps.Peers}
	shelf, err := attachments.Open(attachments.Config{Home: cfg.Home, Kind: "sealed", Max: sealed.MaxDocument}, network)
	if err != nil {
		return nil, fmt.Errorf("opening the sealed documents: %w", err)
	}
	s := &Sealer{
		deps:  deps,
		cfg:   cfg,
		log:   log.With("component", "sealing"),
		files: shelf,
		wake:  make(chan struct{}, 1),
	}
	deps.Catalog.Subscribe(s.onEntries)
	return s, nil
}

// Operations are what this room answers peers.
func (s *Sealer) Operations() []peers.Operation { return []peers.Operation{s.files.Operation()} }

// seal is one with its place.
type seal struct {
	sealed.Seal
	at     store.EntryAt
	attest *ledger.Attest
}

func (s *Sealer) sealAt(at store.EntryAt) (seal, error) {
	head, err := s.deps.Ledger.Head(at.Author)
	if err != nil || at.Index >= head.Size {
		return seal{}, fmt.Errorf("%w: entry %d of %s is not here", errdefs.ErrNotFound, at.Index, s.deps.Catalog.NameOf(at.Author))
	}
	e, _, err := s.deps.Catalog.EntryAt(at)
	if err != nil {
		return seal{}, err
	}
	if a, ok := e.Statement.(*ledger.Attest); ok {
		if found, ok := sealed.ParseSeal(a); ok {
			return seal{found, at, a}, nil
		}
	}
	return seal{}, fmt.Errorf("%w: entry %d of %s is not sealed: %s", errdefs.ErrBadRequest, at.Index, s.deps.Catalog.NameOf(at.Author), authorlog.DescribeStatement(e.Statement))
}

// resolveAuthors finds authors by names, which commas or spaces may separate.
func (s *Sealer) resolveAuthors(names []string) (all []ledger.AuthorID, err error) {
	for _, name := range splitNames(names) {
		id, err := s.deps.Catalog.ResolveAuthor(typed.Word(name))
		if err != nil {
			return nil, err
		}
		if !slices.Contains(all, id) {
			all = append(all, id)
		}
	}
	if len(all) > sealed.MaxReaders {
		return nil, fmt.Errorf("%w: %d people are named, the limit is %d", errdefs.ErrBadRequest, len(all), sealed.MaxReaders)
	}
	return all, nil
}

// refresh asks peers for the logs of some authors, as they are now.
func (s *Sealer) refresh(ctx context.Context, authors ...ledger.AuthorID) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, a := range authors {
		wg.Go(func() {
			if _, err := s.deps.Ledger.Head(a); err != nil {
				s.deps.Syncer.FetchLog(ctx, a)
			} else {
				_, _ = s.deps.Syncer.Refresh(ctx, a) // what is here has to do then
			}
		})
	}
}
