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

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/attachments"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/store"
)

const (
	wantedKey = "sealed-wanted/"
	// Encrypted documents of trusted authors are prefetched while the stored documents total less than
	// maxPrefetchBytes. For other authors the limit is maxUntrustedBytes. Documents are never evicted.
	maxPrefetchBytes, maxUntrustedBytes = 256 << 20, 16 << 20
	// maxUntrustedPerRound limits the encrypted documents of untrusted authors that are requested in one pass over the
	// download queue.
	maxUntrustedPerRound = 32
)

func dhtKey(d digest.Digest) []byte { return []byte("/sealed/" + d.String()) }

// onEntries queues the download of documents that were sealed for this author, or disclosed to it.
func (s *Sealer) onEntries(entries []*ledger.Entry) {
	for _, e := range entries {
		a, ok := e.Statement.(*ledger.Attest)
		if !ok || e.Author == s.deps.Me.ID {
			continue
		}
		at, isWanted := store.EntryAt{Author: e.Author, Index: e.Index}, false
		if found, ok := sealed.ParseSeal(a); ok && !found.IsJournal() {
			isWanted = (slices.Contains(found.For, s.deps.Me.ID) || found.TrusteeIndex(s.deps.Me.ID) >= 0) && !s.files.Has(found.Document)
		} else if d, ok := sealed.ParseDisclosure(a); ok {
			at, isWanted = store.EntryAt{Author: d.Author, Index: d.Entry}, d.Days == 0 && slices.Contains(d.To, s.deps.Me.ID)
		}
		if !isWanted {
			continue
		}
		if err := s.deps.Store.Update(func(tx kv.Txn) error { return tx.Set(wantedKeyOf(at), nil) }); err != nil {
			s.log.Warn("cannot queue the download of a sealed document", "author", at.Author, "entry", at.Index, "err", err)
		}
		s.notify()
	}
}

func wantedKeyOf(at store.EntryAt) string {
	return fmt.Sprintf("%s%s/%d", wantedKey, at.Author, at.Index)
}

func (s *Sealer) notify() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Run downloads the encrypted documents meant for this node's author, and announces the stored ones in the DHT, until
// ctx ends.
func (s *Sealer) Run(ctx context.Context) {
	announced := map[digest.Digest]bool{}
	backoff := retry.Backoff{Min: time.Second, Max: 10 * time.Minute}
	for pause := backoff.Min; ; pause = backoff.Next(pause) {
		s.fetchWanted(ctx)
		for _, d := range s.files.All() {
			if !announced[d] && ctx.Err() == nil && len(s.wake) == 0 {
				announced[d] = true
				s.files.Announce(ctx, dhtKey(d))
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
			pause = backoff.Min
		case <-time.After(pause):
		}
	}
}

func (s *Sealer) fetchWanted(ctx context.Context) {
	var wanted []store.EntryAt
	strangers := 0
	err := s.deps.Store.View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, wantedKey, "") {
			author, index, _ := strings.Cut(key, "/")
			at := store.EntryAt{Author: ledger.AuthorID(author)}
			at.Index, _ = strconv.ParseUint(index, 10, 64)
			if known, _ := s.deps.Catalog.Trusts(at.Author); known && s.files.Bytes() < maxPrefetchBytes {
				wanted = slices.Insert(wanted, 0, at)
			} else if strangers++; strangers <= maxUntrustedPerRound && s.files.Bytes() < maxUntrustedBytes {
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
				_, err = s.ensureFile(ctx, of)
			}
			if err != nil && !errors.Is(err, api.ErrBadRequest) {
				return nil // retry in the next round
			}
			return s.deps.Store.Update(func(tx kv.Txn) error { return tx.Delete(wantedKeyOf(at)) })
		})
	}
	if err = errors.Join(err, g.Wait()); err != nil && ctx.Err() == nil {
		s.log.Warn("cannot download the sealed documents for this author", "err", err)
	}
}

// ensureFile returns the encrypted file of a document. If the file is missing or corrupt, it downloads and stores it.
func (s *Sealer) ensureFile(ctx context.Context, of seal) ([]byte, error) {
	b, here := s.files.Get(of.Document)
	if here == nil {
		return b, nil
	}
	b, err := s.files.Holders(dhtKey(of.Document)).Fetch(ctx, of.Document)
	if err != nil && errors.Is(here, attachments.ErrCorrupt) {
		return nil, fmt.Errorf("%w: %w, and no node that can be reached has the original", api.ErrRejected, here)
	}
	if err == nil {
		_, err = s.files.Put(b)
	}
	if err != nil {
		return nil, fmt.Errorf("getting the sealed file: %w", err)
	}
	s.notify()
	return b, nil
}
