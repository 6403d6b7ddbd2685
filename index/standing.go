package index

import (
	"fmt"

	"github.com/blevesearch/bleve/v2"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// Ledger gives the index access to log entries and their revocation status.
type Ledger interface {
	Standing(e *ledger.Entry) (ledger.Standing, error)
	Leaves(author ledger.AuthorID, from, to uint64) ([][]byte, error)
}

// applyRelease looks up in l the latest release of the tag that e publishes, and stores its Record in newest, by
// document ID. If l does not know the log or the tag, the release with the highest log index counts as the latest.
func (index *Index) applyRelease(newest map[string]Record, l Ledger, e *ledger.Entry) error {
	s, err := standing(l, e)
	if err != nil {
		return err
	}
	id := releaseID(RecordOf(e).Ref())
	if !s.Known || s.Latest == 0 {
		return index.considerNewest(newest, id, recordOf(e, s))
	}
	if s.Latest != e.Index {
		if other, ok := newest[id]; ok && other.Index == s.Latest {
			return nil
		}
		if e, err = releaseAt(l, e.Author, s.Latest); err != nil {
			return err
		}
		if s, err = standing(l, e); err != nil {
			return err
		}
	}
	newest[id] = recordOf(e, s)
	return nil
}

func standing(l Ledger, e *ledger.Entry) (ledger.Standing, error) {
	if l == nil {
		return ledger.Standing{}, nil
	}
	return l.Standing(e)
}

func recordOf(e *ledger.Entry, s ledger.Standing) Record {
	r := RecordOf(e)
	r.Revoked = s.Revoked
	return r
}

func entryAt(l Ledger, author ledger.AuthorID, index uint64) (*ledger.Entry, error) {
	leaves, err := l.Leaves(author, index, index+1)
	if err != nil {
		return nil, err
	}
	return ledger.DecodeEntry(author, index, leaves[0])
}

func releaseAt(l Ledger, author ledger.AuthorID, index uint64) (*ledger.Entry, error) {
	e, err := entryAt(l, author, index)
	if err == nil && e.Release == nil {
		err = fmt.Errorf("%w: entry %d of %s is not a release", ErrRebuild, index, author)
	}
	return e, err
}

// entryScope selects the releases of an author that must be rechecked, because a new log entry may have revoked or
// restored them.
type entryScope struct {
	ref    string        // if set, selects the releases of this tag
	digest digest.Digest // if set, selects the releases of the image with this digest
	all    bool
}

func scopeOf(e *ledger.Entry) (entryScope, bool) {
	switch s := e.Statement.(type) {
	case *ledger.Recover:
		return entryScope{all: true}, true
	case *ledger.Revoke:
		switch {
		case s.Digest != "":
			return entryScope{digest: s.Digest}, true
		case s.Tag != "":
			return entryScope{ref: ref(e.Author, s.Repo, s.Tag)}, true
		}
		return entryScope{all: true}, true // everything signed by a revoked key
	}
	return entryScope{}, false
}

// refreshReleases asks l again which release of each of the author's indexed tags is the latest and whether it is
// revoked. It stores the resulting records in newest. The in argument selects the releases to recheck.
func (index *Index) refreshReleases(newest map[string]Record, l Ledger, author ledger.AuthorID, in entryScope) error {
	var q query
	switch {
	case in.ref != "":
		q = bleve.NewDocIDQuery([]string{releaseID(in.ref)})
	case in.digest != "":
		q = allOf(exact(fieldAuthor, string(author)), exact(fieldDigest, in.digest.String()))
	default:
		q = exact(fieldAuthor, string(author))
	}
	return index.each(q, func(r Record) error {
		e, err := releaseAt(l, author, r.Index)
		if err != nil {
			return err
		}
		return index.applyRelease(newest, l, e)
	})
}

// each calls f for each record that matches q. The caller holds mu.
func (index *Index) each(q query, f func(Record) error) error {
	return eachOf(index, q, func(r *Record) error { return f(*r) })
}

// eachOf calls f with the decoded record of each matching document, in ID order.
func eachOf[T any](x *Index, q query, f func(*T) error) error {
	req := listRequest(q, 32) // Bleve allocates the whole page, and most queries have few matches
	for {
		var res *bleve.SearchResult
		err := catchCorruption(func() (err error) {
			res, err = x.idx.Search(req)
			return err
		})
		if err != nil {
			return err
		}
		for _, hit := range res.Hits {
			r := new(T)
			if err := decodeRecord(hit.Fields, r); err != nil {
				return err
			}
			if err := f(r); err != nil {
				return err
			}
		}
		if len(res.Hits) < req.Size {
			return nil
		}
		req.Size, req.SearchAfter = maxBatch, []string{res.Hits[len(res.Hits)-1].ID}
	}
}

// refreshAffected rechecks which indexed releases and shared images are revoked, and adds the changes to c. scopes
// selects, per author, the tags or digests to recheck. If a scope's all field is set, that author's other scopes are
// skipped as redundant.
func (index *Index) refreshAffected(c *changeSet, l Ledger, scopes map[ledger.AuthorID]map[entryScope]bool) error {
	if l == nil {
		return nil
	}
	for author, ins := range scopes {
		if ins[entryScope{all: true}] {
			ins = map[entryScope]bool{{all: true}: true}
		}
		for in := range ins {
			if err := index.refreshReleases(c.newest, l, author, in); err != nil {
				return fmt.Errorf("releases of %s: %w", author, err)
			}
			if err := index.refreshShares(c, l, author, in); err != nil {
				return fmt.Errorf("images that %s shares: %w", author, err)
			}
		}
	}
	return nil
}
