package authorlog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// blockKey is the key prefix of blocklist entries in the bucket store.Storage. It is followed by Block.ID, and the
// value is a BlockRecord.
const blockKey = "block/"

// maxBlocks limits the size of the blocklist.
const maxBlocks = 10_000

// Values of Block.Kind, which says whether a blocklist entry blocks an image, a repository or an author.
const (
	BlockedImage      = "image"
	BlockedRepository = "repository"
	BlockedAuthor     = "author"
)

// BlockRecord is the stored form of a Block, with the other ids and the blobs that it covers.
type BlockRecord struct {
	api.Block
	// Also lists further ids to block. For a repository that was transferred between authors, these are its earlier
	// names, as AUTHOR-ID/REPO. For an image, they are the infohashes of its torrents.
	Also []string `json:"also,omitempty"`
	// Parts are the known blobs of the blocked image or upstream repository.
	Parts []digest.Digest `json:"parts,omitempty"`
}

// Blocks is the node's blocklist. Every request checks it, so it is held in memory and reads take no lock.
type Blocks struct {
	bucket   kv.Bucket
	onChange func()
	parse    func(name string) (Target, error) // see ValidatorDeps.ParseTarget

	writeMu sync.Mutex
	current atomic.Pointer[blockSet]
}

// blockSet is an immutable snapshot of the blocklist.
type blockSet struct {
	records map[string]BlockRecord
	byID    map[string]*api.Block
	byBlob  map[digest.Digest]*api.Block
	// upstream has the blocks of other registries' repositories, by the last element of their names.
	upstream map[string][]*api.Block
}

func newBlockSet(records map[string]BlockRecord) *blockSet {
	s := &blockSet{records, map[string]*api.Block{}, map[digest.Digest]*api.Block{}, map[string][]*api.Block{}}
	for _, r := range records {
		s.byID[r.ID] = &r.Block
		if host, _, _ := strings.Cut(r.ID, "/"); r.Kind == BlockedRepository && upstream.IsHost(host) {
			s.upstream[path.Base(r.ID)] = append(s.upstream[path.Base(r.ID)], &r.Block)
		}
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

// openBlocks loads the blocklist. An unreadable record is an error, because skipping it would let the node serve
// blocked content. changed is called after each change to the blocklist.
func openBlocks(bucket kv.Bucket, changed func(), parse func(string) (Target, error)) (*Blocks, error) {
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
		return nil, fmt.Errorf("reading the blocklist: %w", err)
	}
	b := &Blocks{bucket: bucket, onChange: changed, parse: parse}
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
			return fmt.Errorf("%w: a node has at most %d blocks; block a repository or an author instead of their images", api.ErrBadRequest, maxBlocks)
		}
		return tx.Set(blockKey+r.ID, value)
	})
}

// Delete removes the block with the given id.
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
		return api.SpaceError(err)
	}
	b.current.Store(newBlockSet(records))
	b.onChange()
	return nil
}

// All returns all blocks, newest first.
func (b *Blocks) All() []BlockRecord {
	return slices.SortedFunc(maps.Values(b.snapshot().records), func(x, y BlockRecord) int {
		return cmp.Or(y.Since.Compare(x.Since), cmp.Compare(x.ID, y.ID))
	})
}

// IsEmpty reports whether nothing is blocked.
func (b *Blocks) IsEmpty() bool { return len(b.snapshot().records) == 0 }

// Of returns the first blocklist entry that matches one of ids, or nil. An id is a digest, an infohash, a repository
// name or an author ID.
func (b *Blocks) Of(ids ...string) *api.Block {
	s := b.snapshot()
	for _, id := range ids {
		if found := s.byID[id]; found != nil {
			return found
		}
	}
	return nil
}

// OfBlob returns the blocklist entry for an image that contains the blob d, or nil. Images that are not blocked may
// contain d too.
func (b *Blocks) OfBlob(d digest.Digest) *api.Block { return b.snapshot().byBlob[d] }

// OfRepository returns the blocklist entry that applies to an author's repository, or nil. It may have been blocked as
// a registry's, before that registry's domain became her name.
func (b *Blocks) OfRepository(author ledger.AuthorID, repo string) *api.Block {
	if found := b.Of(string(author)+"/"+repo, string(author)); found != nil || b == nil || b.parse == nil {
		return found
	}
	for _, found := range b.snapshot().upstream[path.Base(repo)] {
		if t, err := b.parse(found.ID); err == nil && t.Author == author && t.Ref.Repo == repo {
			return found
		}
	}
	return nil
}

// OfUpstream returns the blocklist entry that applies to a repository in an upstream registry, or nil. It normalizes
// name first.
func (b *Blocks) OfUpstream(name string) *api.Block {
	if b.IsEmpty() {
		return nil
	}
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return nil
	}
	return b.Of(ref.Repository())
}

// OfEntry returns the blocklist entry that applies to the image that the log entry e publishes or shares, or nil.
func (b *Blocks) OfEntry(e *ledger.Entry) *api.Block { return b.OfImage(e.Author, e.Release, e.Share) }

// OfImage returns the blocklist entry that applies to an image in author's log, or nil. The image is given either by
// s, an upstream registry's image that the author shares, or, if s is nil, by the author's own release r.
func (b *Blocks) OfImage(author ledger.AuthorID, r *ledger.Release, s *ledger.Share) *api.Block {
	switch {
	case s != nil:
		return cmp.Or(b.Of(s.Image.Digest.String(), s.Root().Digest.String(), s.Infohash, string(author)), b.OfUpstream(s.Name()))
	case r != nil:
		return cmp.Or(b.Of(r.Image.Digest.String(), r.Infohash), b.OfRepository(author, r.Repo))
	}
	return nil
}

// addToVerdict turns v into a rejection, with the block as a reason, if the image in c is blocked.
func (b *Blocks) addToVerdict(v ledger.Verdict, c ledger.Claim) ledger.Verdict {
	if b.IsEmpty() {
		return v
	}
	found := b.Of(c.Infohash, c.Digest.String())
	if p := c.Proved; p != nil && found == nil {
		if e, err := ledger.DecodeEntry(p.Author(), p.Index, p.Entry); err == nil { // invalid entries are rejected anyway
			found = b.OfEntry(e)
		}
	}
	if found != nil {
		v.Accepted, v.Reasons = false, append(v.Reasons, api.BlockedReason(found.Name, found.Reason))
	}
	return v
}

// HasBlockedEntry reports whether any log entry that releases or shares the image is blocked. It also returns true if
// the entries cannot be read.
func (j *Validator) HasBlockedEntry(infohash string) bool {
	ih, err := metainfo.ParseInfohash(infohash)
	if err != nil {
		return false
	}
	places, err := j.authorizingEntries(ih)
	return err != nil || slices.ContainsFunc(places, j.isBlocked)
}

// IsReleaseBlocked reports whether author's release of image is blocked. It also returns true if the release cannot be
// read.
func (j *Validator) IsReleaseBlocked(author ledger.AuthorID, image digest.Digest) bool {
	if j.Blocks.IsEmpty() {
		return false
	}
	places, err := j.deps.Store.ReleasesOfDigestBy(image, author)
	return err != nil || slices.ContainsFunc(places, func(at store.ReleaseAt) bool { return j.isBlocked(store.EntryAt(at)) })
}

func (j *Validator) isBlocked(at store.EntryAt) bool {
	leaves, err := j.deps.Ledger.Leaves(at.Author, at.Index, at.Index+1)
	if err != nil {
		return true
	}
	e, err := ledger.DecodeEntry(at.Author, at.Index, leaves[0])
	return err != nil || j.Blocks.OfEntry(e) != nil
}
