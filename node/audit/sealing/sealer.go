// Package sealing encrypts documents and copies of this machine's journal, decrypts them, and discloses their keys to
// other people. Package sealed defines the formats.
//
// The reader's key is the age identity in author/reader.key. Sealed documents are attachments of the kind "sealed".
// Their author, readers and trustees keep them, with or without the image. A document that has not been downloaded yet
// has a record in the bucket store.Storage:
//
//	sealed-wanted/AUTHOR/ENTRY
//
// Readers and trustees download up to 256 MiB of documents by themselves, or 16 MiB for authors without an alias or
// trust. Opening a document downloads it beyond that. When a disclosed document is saved as an age file, the reader's
// key is added, so the file's digest differs from the logged one.
package sealing

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/attachments"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Config holds the settings of a [Sealer].
type Config struct {
	Home    string       // the data directory
	KeyFile string       // path of the private key with which this node's author decrypts documents
	Journal api.Trustees // who holds shares of the key to the journal's copies; if nobody, they are not encrypted
}

// A Sealer encrypts and decrypts documents and journal copies, and reveals their keys to other people, on behalf of
// this node's author.
type Sealer struct {
	deps  Deps
	cfg   Config
	log   *slog.Logger
	files *attachments.Store
	wake  chan struct{}

	keyMu   iolock.Lock // serializes the creation of the reader's key
	journal ownJournal
}

// New returns a Sealer with the documents stored in cfg.Home, and subscribes it to new log entries.
func New(cfg Config, deps Deps, log *slog.Logger) (*Sealer, error) {
	network := attachments.Deps{Net: deps.Net, Pause: deps.Pause, Peers: deps.Peers}
	files, err := attachments.Open(attachments.Config{Home: cfg.Home, Kind: "sealed", Max: sealed.MaxDocument}, network)
	if err != nil {
		return nil, fmt.Errorf("opening the sealed documents: %w", err)
	}
	s := &Sealer{
		deps:  deps,
		cfg:   cfg,
		log:   log.With("component", "sealing"),
		files: files,
		wake:  make(chan struct{}, 1),
	}
	deps.Catalog.Subscribe(s.onEntries)
	return s, nil
}

// Operations returns the peer requests that s serves.
func (s *Sealer) Operations() []peers.Operation { return []peers.Operation{s.files.Operation()} }

// A seal is a decoded [sealed.Seal], which lists who can decrypt a document or journal, with the log entry that
// contains it.
type seal struct {
	sealed.Seal
	at     store.EntryAt
	attest *ledger.Attest
}

func (s *Sealer) sealAt(at store.EntryAt) (seal, error) {
	head, err := s.deps.Ledger.Head(at.Author)
	if err != nil || at.Index >= head.Size {
		return seal{}, fmt.Errorf("%w: entry %d of %s is not here",
			api.ErrNotFound, at.Index, s.deps.Catalog.NameOf(at.Author))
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
	return seal{}, fmt.Errorf("%w: entry %d of %s is not sealed: %s",
		api.ErrBadRequest, at.Index, s.deps.Catalog.NameOf(at.Author), authorlog.DescribeStatement(e.Statement))
}

// resolveAuthors returns the distinct authors with the given names, which commas or spaces may separate.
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
		return nil, fmt.Errorf("%w: %d people are named, the limit is %d",
			api.ErrBadRequest, len(all), sealed.MaxReaders)
	}
	return all, nil
}

// refresh updates the given authors' logs from peers, for at most three seconds.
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
				_, _ = s.deps.Syncer.Refresh(ctx, a) // fall back to the stored log
			}
		})
	}
}
