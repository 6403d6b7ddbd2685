package authorlog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// blockKey + Block.ID -> BlockRecord, in the bucket store.Storage.
const blockKey = "block/"

// maxBlocks bounds them.
const maxBlocks = 10_000

// What can be blocked.
const (
	BlockedImage      = "image"
	BlockedRepository = "repository"
	BlockedAuthor     = "author"
)

// Block is something that this node neither gives to anybody nor fetches.
type Block struct {
	Kind string `json:"kind"` // image, repository or author
	// ID is a digest, the infohash of an unknown link, AUTHOR-ID/REPO, HOST/REPO or an author's id.
	ID     string    `json:"id"`
	Name   string    `json:"name"`   // what you called it
	Reason string    `json:"reason"` // shown to whoever asks for it
	Since  time.Time `json:"since"`
}

// Refusal is the error for a request that the block stops.
func (b Block) Refusal(ref string) error {
	return &errdefs.RejectedError{Ref: ref, Verdict: ledger.Verdict{Reasons: []ledger.Reason{errdefs.BlockedReason(b.Name, b.Reason)}}}
}

// BlockRecord is a block with what it covers.
type BlockRecord struct {
	Block
	// Also are further ids: a repository under its other owners, or the infohashes of an image.
	Also []string `json:"also,omitempty"`
	// Parts are the files of the image, or of a repository in another registry, as far as they were known.
	Parts []digest.Digest `json:"parts,omitempty"`
}

// Blocks are all of them. Every request asks here, so they are in memory, and reading takes no lock.
type Blocks struct {
	bucket   kv.Bucket
	onChange func()

	writeMu sync.Mutex
	current atomic.Pointer[blockSet]
}

// blockSet does not change once it is made.
type blockSet struct {
	records map[string]BlockRecord
	byID    map[string]*Block
	byBlob  map[digest.Digest]*Block
}

func newBlockSet(records map[string]BlockRecord) *blockSet {
	s := &blockSet{records, map[string]*Block{}, map[digest.Digest]*Block{}}
	for _, r := range records {
		s.byID[r.ID] = &r.Block
		for _, id := range r.Also {
			s.byID[id] = cmp.Or(s.byID[id], &r.Block)
		}
		for _, d := range r.Parts {
			if s.byBlob[d] == nil || r.Kind == BlockedImage {
				s.byBlob[d] = &r.Block
			}
		}
	}
	return s
}

// openBlocks fails on a record that it cannot read: without it the node would give what it must not.
func openBlocks(bucket kv.Bucket, changed func()) (*Blocks, error) {
	records := map[string]BlockRecord{}
	err := bucket.View(func(tx kv.Txn) error {
		for id, b := range tx.Each(blockKey, "") {
			var r BlockRecord
			if err := json.Unmarshal(b, &r); err != nil {
				return fmt.Errorf("%s: %w", id, err)
			}
			records[id] = r
		}
		return tx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("reading what is blocked: %w", err)
	}
	b := &Blocks{bucket: bucket, onChange: changed}
	b.current.Store(newBlockSet(records))
	return b, nil
}

func (b *Blocks) snapshot() *blockSet {
	if b == nil {
		return &blockSet{}
	}
	return b.current.Load()
}

// Put adds a block, or replaces the one with its id. It works on a full disk too.
func (b *Blocks) Put(r BlockRecord) error {
	value, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return b.update(func(tx kv.Txn, records map[string]BlockRecord) error {
		if records[r.ID] = r; len(records) > maxBlocks {
			return fmt.Errorf("%w: a node has at most %d blocks; block a repository or an author instead of their images", errdefs.ErrBadRequest, maxBlocks)
		}
		return tx.Set(blockKey+r.ID, value)
	})
}

// Delete ends a block.
func (b *Blocks) Delete(id string) error {
	return b.update(func(tx kv.Txn, records map[string]BlockRecord) error {
		delete(records, id)
		return tx.Delete(blockKey + id)
	})
}

func (b *Blocks) update(do func(kv.Txn, map[string]BlockRecord) error) error {
	b.writeMu.Lock()
	defer b.writeMu.Unlock()
	records := maps.Clone(b.snapshot().records)
	if err := kv.MakeRoom(b.bucket, func(tx kv.Txn) error { return do(tx, records) }); err != nil {
		return errdefs.SpaceError(err)
	}
	b.current.Store(newBlockSet(records))
	b.onChange()
	return nil
}

// All lists them, the newest first.
func (b *Blocks) All() []BlockRecord {
	return slices.SortedFunc(maps.Values(b.snapshot().records), func(x, y BlockRecord) int {
		return cmp.Or(y.Since.Compare(x.Since), cmp.Compare(x.ID, y.ID))
	})
}

// IsEmpty reports whether nothing is blocked.
func (b *Blocks) IsEmpty() bool { return len(b.snapshot().records) == 0 }

// Of finds the block of any of some ids, or nil.
func (b *Blocks) Of(ids ...string) *Block {
	s := b.snapshot()
	for _, id := range ids {
		if found := s.byID[id]; found != nil {
			return found
		}
	}
	return nil
}

// OfBlob finds the block of an image that has a file, or nil. Other images may have that file too.
func (b *Blocks) OfBlob(d digest.Digest) *Block { return b.snapshot().byBlob[d] }

// OfRepository finds the block of an author's repository, or nil.
func (b *Blocks) OfRepository(author ledger.AuthorID, repo string) *Block {
	return b.Of(string(author)+"/"+repo, string(author))
}

// OfUpstream finds the block of a repository in another registry, however it is written, or nil.
func (b *Blocks) OfUpstream(name string) *Block {
	if b.IsEmpty() {
		return nil
	}
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return nil
	}
	return b.Of(ref.Repository())
}

// OfEntry finds the block of what an entry releases or shares, or nil.
func (b *Blocks) OfEntry(e *ledger.Entry) *Block { return b.OfImage(e.Author, e.Release, e.Share) }

// OfImage finds the block of what an author shares, or else releases, or nil.
func (b *Blocks) OfImage(author ledger.AuthorID, r *ledger.Release, s *ledger.Share) *Block {
	switch {
	case s != nil:
		return cmp.Or(b.Of(s.Image.Digest.String(), s.Root().Digest.String(), s.Infohash, string(author)), b.OfUpstream(s.Name()))
	case r != nil:
		return cmp.Or(b.Of(r.Image.Digest.String(), r.Infohash), b.OfRepository(author, r.Repo))
	}
	return nil
}

// addToVerdict adds a row to the verdict on what is blocked.
func (b *Blocks) addToVerdict(v ledger.Verdict, c ledger.Claim) ledger.Verdict {
	if b.IsEmpty() {
		return v
	}
	found := b.Of(c.Infohash, c.Digest.String())
	if p := c.Proved; p != nil && found == nil {
		if e, err := ledger.DecodeEntry(p.Author(), p.Index, p.Entry); err == nil { // else it is refused anyway
			found = b.OfEntry(e)
		}
	}
	if found != nil {
		v.Accepted, v.Reasons = false, append(v.Reasons, errdefs.BlockedReason(found.Name, found.Reason))
	}
	return v
}

// HasBlockedEntry reports whether a block covers something that releases or shares an image, or might.
func (j *Validator) HasBlockedEntry(infohash string) bool {
	ih, err := metainfo.ParseInfohash(infohash)
	if err != nil {
		return false
	}
	places, err := j.authorizingEntries(ih)
	return err != nil || slices.ContainsFunc(places, j.isBlocked)
}

// IsReleaseBlocked reports whether a block covers an author's release of an image, or might.
func (j *Validator) IsReleaseBlocked(author ledger.AuthorID, image digest.Digest) bool {
	if j.Blocks.IsEmpty() {
		return false
	}
	places, err := j.deps.Store.ReleasesOfDigest(image)
	return err != nil || slices.ContainsFunc(places, func(at store.ReleaseAt) bool { return at.Author == author && j.isBlocked(store.EntryAt(at)) })
}

func (j *Validator) isBlocked(at store.EntryAt) bool {
	leaves, err := j.deps.Ledger.Leaves(at.Author, at.Index, at.Index+1)
	if err != nil {
		return true
	}
	e, err := ledger.DecodeEntry(at.Author, at.Index, leaves[0])
	return err != nil || j.Blocks.OfEntry(e) != nil
}
