package remotesearch

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
)

// The database has the head of each excerpt under headKey+AUTHOR, and its proofs under proofKey+AUTHOR/ENTRY. The
// proofs of replaced releases that give a text are under textKey+AUTHOR/ENTRY.
const (
	headKey  = "excerpt/head/"
	proofKey = "excerpt/proof/"
	textKey  = "excerpt/text/"
)

// maxExcerpts bounds the memory of their index.
const maxExcerpts = 1024

// maxSamples is how many releases are tried as the proof that a log has grown, because some may be revoked by then.
const maxSamples = 8

// ExcerptsDeps are the dependencies of [Excerpts].
type ExcerptsDeps struct {
	Client  *Client
	Records kv.Bucket
	Quotas  excerptQuotas
	Sources func(ctx context.Context, author ledger.AuthorID, limit int) iter.Seq[peer.ID]
}

type excerptQuotas interface {
	Oversized() map[ledger.AuthorID]time.Time
	FreeBytes() int64
}

// Excerpts stores and searches an index node's excerpts. On other nodes, it is empty.
type Excerpts struct {
	cfg  ServerConfig
	deps ExcerptsDeps
	log  *slog.Logger

	mu     sync.RWMutex // only Run writes, so it reads without the lock
	index  *index.Index // in memory; nil until the first excerpt
	stored map[ledger.AuthorID]storedExcerpt
}

type storedExcerpt struct {
	excerptRequest
	bytes   int64
	updated time.Time
	samples []uint64            // the indexes of up to maxSamples of its releases
	sources map[uint64][]uint64 // for each release, those from which it inherits a text
}

// NewExcerpts returns an empty Excerpts. Run loads the saved ones.
func NewExcerpts(cfg ServerConfig, deps ExcerptsDeps, log *slog.Logger) *Excerpts {
	return &Excerpts{cfg: cfg, deps: deps, log: log, stored: map[ledger.AuthorID]storedExcerpt{}}
}

// Search returns the valid matches of q, and the number of further ones. In a grouped search, each is followed by the
// sources of its texts.
func (x *Excerpts) Search(ctx context.Context, q index.Query) (results []Result, more int, _ error) {
	x.mu.RLock()
	idx := x.index
	x.mu.RUnlock()
	if idx == nil {
		return nil, 0, nil
	}
	hits, total, err := idx.Search(ctx, q)
	for _, h := range hits {
		entries := []uint64{h.Index}
		if q.Group {
			entries = append(entries, x.get(h.Author).sources[h.Index]...)
		}
		for _, entry := range entries {
			if r, ok := x.result(ctx, h.Author, entry); ok {
				r.OtherTags, r.texts = h.OtherTags, x.textsOf(ctx, releaseAt{h.Author, entry})
				results = append(results, r)
			}
		}
	}
	return results, total - len(hits), err
}

// Len returns the number of releases in all excerpts.
func (x *Excerpts) Len() (n int) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if x.index != nil {
		n, _ = x.index.Len() // it has no files
	}
	return n
}

func (x *Excerpts) get(author ledger.AuthorID) storedExcerpt {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.stored[author]
}

// result reads a proof, and checks it against what the node knows now, such as blocks and revocations.
func (x *Excerpts) result(ctx context.Context, author ledger.AuthorID, entry uint64) (Result, bool) {
	proof := x.read(proofPrefix(author) + strconv.FormatUint(entry, 10))
	r, ok, _ := x.deps.Client.verify(ctx, wireResult{Proof: proof}, "") // the excerpt may just have been replaced
	return r, ok
}

// textsOf returns the saved sources of a release's texts that are still valid.
func (x *Excerpts) textsOf(ctx context.Context, heir releaseAt) (texts []provenText) {
	for _, entry := range x.get(heir.Author).sources[heir.Entry] {
		if text, ok := x.text(ctx, releaseAt{heir.Author, entry}); ok {
			texts = append(texts, text)
		}
	}
	return texts
}

// text is result for the source of a text.
func (x *Excerpts) text(ctx context.Context, at releaseAt) (provenText, bool) {
	text, ok, _ := x.deps.Client.verifyText(ctx, x.read(textPrefix(at.Author)+strconv.FormatUint(at.Entry, 10)))
	return text, ok
}

// read returns a record, or nil.
func (x *Excerpts) read(key string) (value []byte) {
	err := x.deps.Records.View(func(tx kv.Txn) (err error) {
		value, err = tx.Get(key)
		return err
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		x.log.Debug("cannot read an excerpt", "err", err)
	}
	return value
}

func proofPrefix(author ledger.AuthorID) string { return proofKey + string(author) + "/" }
func textPrefix(author ledger.AuthorID) string  { return textKey + string(author) + "/" }

// load indexes the saved excerpts, and deletes those that the node no longer needs.
func (x *Excerpts) load(ctx context.Context) error {
	var authors []string
	err := x.deps.Records.View(func(tx kv.Txn) error {
		authors = slices.Collect(kv.Keys(tx, headKey, ""))
		return tx.Err()
	})
	for _, author := range authors {
		if ctx.Err() == nil {
			err = errors.Join(err, x.loadOne(ctx, ledger.AuthorID(author)))
		}
	}
	return err
}

func (x *Excerpts) loadOne(ctx context.Context, author ledger.AuthorID) error {
	if !x.cfg.FullIndex {
		return x.remove(author)
	}
	v := x.saved(ctx, author)
	if v == nil { // a damaged one is fetched again
		return x.remove(author)
	}
	return x.addToIndex(v)
}

// saved returns the saved excerpt of author's log, or nil if it is missing or invalid.
func (x *Excerpts) saved(ctx context.Context, author ledger.AuthorID) *verifiedExcerpt {
	w := wireExcerpt{Head: x.read(headKey + string(author))}
	var texts []json.RawMessage
	err := x.deps.Records.View(func(tx kv.Txn) error {
		for _, proof := range tx.Each(textPrefix(author), "") {
			texts = append(texts, proof)
		}
		for _, proof := range tx.Each(proofPrefix(author), "") {
			w.Proofs = append(w.Proofs, proof)
		}
		return tx.Err()
	})
	if err != nil {
		return nil
	}
	v, _ := x.deps.Client.verifyExcerpt(ctx, author, w)
	if v == nil || x.deps.Client.attachTexts(ctx, v.results, texts) != nil {
		return nil
	}
	return v
}

func (v *verifiedExcerpt) size() int64 {
	n := len(v.head)
	for _, r := range v.results {
		n += len(r.proof)
	}
	for _, proof := range v.textProofs() {
		n += len(proof)
	}
	return int64(n)
}

// textProofs returns the proofs of the texts that v's releases have, by entry.
func (v *verifiedExcerpt) textProofs() map[uint64][]byte {
	proofs := map[uint64][]byte{}
	for _, r := range v.results {
		for _, text := range r.texts {
			proofs[text.entry.Index] = text.proof
		}
	}
	return proofs
}

// save replaces the excerpt of v's author.
func (x *Excerpts) save(v *verifiedExcerpt) error {
	err := x.deps.Records.Update(func(tx kv.Txn) error {
		err := deleteExcerpt(tx, v.Author)
		for _, r := range v.results {
			err = errors.Join(err, tx.Set(proofPrefix(v.Author)+strconv.FormatUint(r.Entry.Index, 10), r.proof))
		}
		for entry, proof := range v.textProofs() {
			err = errors.Join(err, tx.Set(textPrefix(v.Author)+strconv.FormatUint(entry, 10), proof))
		}
		return errors.Join(err, tx.Set(headKey+string(v.Author), v.head))
	})
	if err != nil {
		return errors.Join(fmt.Errorf("saving an excerpt: %w", err), x.remove(v.Author)) // the old one is outdated
	}
	return x.addToIndex(v)
}

func deleteExcerpt(tx kv.Txn, author ledger.AuthorID) error {
	err := tx.Delete(headKey + string(author))
	for _, prefix := range []string{proofPrefix(author), textPrefix(author)} {
		for _, entry := range slices.Collect(kv.Keys(tx, prefix, "")) {
			err = errors.Join(err, tx.Delete(prefix+entry))
		}
	}
	return err
}

func (x *Excerpts) addToIndex(v *verifiedExcerpt) (err error) {
	s := storedExcerpt{
		excerptRequest: v.excerptRequest,
		bytes:          v.size(),
		updated:        time.Now(),
		sources:        map[uint64][]uint64{},
	}
	var described []*ledger.Entry
	for _, r := range v.results {
		h, release := r.DescribedHit(v.results), *r.Entry.Release
		release.Title, release.Description = h.Title, h.Description
		described = append(described, &ledger.Entry{Author: h.Author, Index: h.Index, Release: &release})
		if len(s.samples) < maxSamples {
			s.samples = append(s.samples, h.Index)
		}
		for _, source := range r.textSources(v.results) {
			s.sources[h.Index] = append(s.sources[h.Index], source.Index)
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.index == nil {
		if x.index, err = index.Create("", x.log); err != nil {
			return err
		}
		x.index.Shuffle([]byte(rand.Text()))
	}
	x.stored[v.Author] = s
	return errors.Join(x.index.Forget(v.Author), x.index.Apply(nil, described...))
}

func (x *Excerpts) remove(author ledger.AuthorID) error {
	err := kv.MakeRoom(x.deps.Records, func(tx kv.Txn) error { return deleteExcerpt(tx, author) })
	x.mu.Lock()
	defer x.mu.Unlock()
	if _, ok := x.stored[author]; !ok {
		return err
	}
	delete(x.stored, author)
	return errors.Join(err, x.index.Forget(author))
}

// trim removes the excerpts whose logs have caught up. Of the others, it keeps the most recently updated that fit into
// the space that logs leave free.
func (x *Excerpts) trim() (err error) {
	if len(x.stored) == 0 {
		return nil
	}
	free, slots := x.deps.Quotas.FreeBytes(), maxExcerpts
	newestFirst := func(a, b storedExcerpt) int { return b.updated.Compare(a.updated) }
	for _, s := range slices.SortedFunc(maps.Values(x.stored), newestFirst) {
		log, _ := storedVersion(x.deps.Client.deps.Ledger, s.Author)
		if log.before(s.version) && s.bytes <= free && slots > 0 {
			free, slots = free-s.bytes, slots-1
		} else {
			err = errors.Join(err, x.remove(s.Author))
		}
	}
	return err
}

func (x *Excerpts) closeIndex() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.index != nil {
		_ = x.index.Close() // it has no files
		x.index = nil
	}
}
