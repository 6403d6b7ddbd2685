package sealing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/papers"
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/internal/sealed"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
)

const (
	wantedKey = "sealed-wanted/"
	// Unasked, documents of people whom the user named come while all take less than maxKept bytes, and those of strangers
	// while they take less than maxForStrangers. Nothing is ever removed.
	maxKept, maxForStrangers = 256 << 20, 16 << 20
	// ofStrangers is how many of theirs are asked for in one round.
	ofStrangers = 32
)

func keyOf(d digest.Digest) []byte { return []byte("/sealed/" + d.String()) }

// note remembers the documents that are for this author.
func (s *Sealer) note(entries []*ledger.Entry) {
	for _, e := range entries {
		a, ok := e.Statement.(*ledger.Attest)
		if !ok || e.Author == s.Me.ID {
			continue
		}
		at, isWanted := store.EntryAt{Author: e.Author, Index: e.Index}, false
		if found, ok := sealed.SealIn(a); ok && !found.IsJournal() {
			isWanted = (slices.Contains(found.For, s.Me.ID) || found.TrusteeNumber(s.Me.ID) >= 0) && !s.shelf.Has(found.Document)
		} else if d, ok := sealed.DisclosureIn(a); ok {
			at, isWanted = store.EntryAt{Author: d.Author, Index: d.Entry}, d.Days == 0 && slices.Contains(d.To, s.Me.ID)
		}
		if !isWanted {
			continue
		}
		if err := s.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(wantedAt(at), nil) }); err != nil {
			s.log.Warn("cannot note that a sealed document is wanted", "author", at.Author, "entry", at.Index, "err", err)
		}
		s.poke()
	}
}

func wantedAt(at store.EntryAt) string { return fmt.Sprintf("%s%s/%d", wantedKey, at.Author, at.Index) }

func (s *Sealer) poke() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Run brings the documents that are wanted, and announces those that are here, until ctx ends.
func (s *Sealer) Run(ctx context.Context) {
	announced := map[digest.Digest]bool{}
	for pause := time.Second; ; pause = min(2*pause, 10*time.Minute) {
		s.bringWanted(ctx)
		for _, d := range s.shelf.All() {
			if !announced[d] && ctx.Err() == nil && len(s.wake) == 0 {
				announced[d] = true
				s.shelf.Announce(ctx, keyOf(d))
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
			pause = time.Second
		case <-time.After(pause):
		}
	}
}

func (s *Sealer) bringWanted(ctx context.Context) {
	var wanted []store.EntryAt
	strangers := 0
	err := s.Store.Storage().View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, wantedKey, "") {
			author, index, _ := strings.Cut(key, "/")
			at := store.EntryAt{Author: ledger.AuthorID(author)}
			at.Index, _ = strconv.ParseUint(index, 10, 64)
			if known, _ := s.Catalog.Trusts(at.Author); known && s.shelf.Bytes() < maxKept {
				wanted = slices.Insert(wanted, 0, at)
			} else if strangers++; strangers <= ofStrangers && s.shelf.Bytes() < maxForStrangers {
				wanted = append(wanted, at)
			}
		}
		return tx.Err()
	})
	var g errgroup.Group
	g.SetLimit(4)
	for _, at := range wanted {
		g.Go(func() error {
			of, err := s.sealAt(at)
			if err == nil && !of.IsJournal() {
				_, err = s.file(ctx, of)
			}
			if err != nil && !errors.Is(err, problem.ErrBadRequest) {
				return nil // later again
			}
			return s.Store.Storage().Update(func(tx kv.Txn) error { return tx.Delete(wantedAt(at)) })
		})
	}
	if err = errors.Join(err, g.Wait()); err != nil && ctx.Err() == nil {
		s.log.Warn("cannot bring the sealed documents that are for this author", "err", err)
	}
}

// file is that of a document: from the disk, or from a peer, and then it stays.
func (s *Sealer) file(ctx context.Context, of seal) ([]byte, error) {
	b, here := s.shelf.Get(of.Document)
	if here == nil {
		return b, nil
	}
	b, err := s.shelf.Holders(keyOf(of.Document)).Ask(ctx, of.Document)
	if err != nil && errors.Is(here, papers.ErrChanged) {
		return nil, fmt.Errorf("%w: %w, and no node that can be reached has the original", problem.ErrRejected, here)
	}
	if err == nil {
		_, err = s.shelf.Put(b)
	}
	if err != nil {
		return nil, fmt.Errorf("getting the sealed file: %w", err)
	}
	s.poke()
	return b, nil
}
