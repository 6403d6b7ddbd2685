// Package descriptions finds the title, description and README that a release inherits from its repository.
//
// A release that lacks one of them shows the newest one that its author gave the repository before, and has not revoked.
// Signatures and other referrers neither give nor inherit any. Nothing is signed or saved for this: a log is read at its
// first use, and then only its new entries are. The search index stores the inherited texts with each release.
package descriptions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
)

// maxLogs limits the logs whose summaries stay in memory.
const maxLogs = 4096

// A Part is one of the texts that describe a repository.
type Part int

// Each part is inherited on its own.
const (
	Title Part = iota
	Description
	Readme
)

// A Finder finds the entries from which releases inherit. Its methods may be called concurrently.
type Finder struct {
	ledger *ledger.Ledger
	logs   *cache.LRU[ledger.AuthorID, *summary]
}

// NewFinder returns a Finder for the logs in l.
func NewFinder(l *ledger.Ledger) *Finder {
	return &Finder{ledger: l, logs: cache.New[ledger.AuthorID, *summary](maxLogs)}
}

// Describe fills in the title and the description that the release r inherits.
func (f *Finder) Describe(r *index.Record) error {
	if r.Title == "" {
		e, err := f.Source(*r, Title)
		if err != nil {
			return err
		}
		if e != nil {
			r.Title = e.Release.Title
		}
	}
	if r.Description != "" {
		return nil
	}
	e, err := f.Source(*r, Description)
	if e != nil {
		r.Description = e.Release.Description
	}
	return err
}

// Source returns the newest valid entry up to the release r that gives its repository the part, or nil. That is an
// attestation for a README, and otherwise a release.
func (f *Finder) Source(r index.Record, part Part) (*ledger.Entry, error) {
	if image.IsBesideTag(r.Tag) {
		return nil, nil
	}
	e, err := f.newest(r.Author, key{r.Repo, part}, r.Index)
	if err != nil && !errors.Is(err, ledger.ErrNotFound) {
		return nil, fmt.Errorf("looking up the description of %s: %w", r.Ref(), err)
	}
	return e, nil
}

// maxRevoked limits the revoked entries that one lookup skips.
const maxRevoked = 64

func (f *Finder) newest(author ledger.AuthorID, k key, upTo uint64) (*ledger.Entry, error) {
	s, ok := f.logs.Get(author)
	if !ok {
		s = &summary{}
		f.logs.Set(author, s)
	}
	indexes, err := s.lookUp(f.ledger, author, k)
	if err != nil {
		return nil, err
	}
	end, _ := slices.BinarySearch(indexes, upTo+1)
	for _, at := range slices.Backward(indexes[max(0, end-maxRevoked):end]) {
		leaves, err := f.ledger.Leaves(author, at, at+1)
		if err != nil {
			return nil, err
		}
		e, err := ledger.DecodeEntry(author, at, leaves[0])
		if err != nil {
			return nil, err
		}
		why, err := f.ledger.Stands(e)
		if err != nil {
			return nil, err
		}
		if why == "" && slices.Contains(keysOf(e), k) { // the history may have been replaced meanwhile
			return e, nil
		}
	}
	return nil, nil
}

type key struct {
	repo string
	part Part
}

// keysOf returns the parts that e gives.
func keysOf(e *ledger.Entry) (keys []key) {
	if a, ok := e.Statement.(*ledger.Attest); ok {
		if _, ok := a.Readme(); ok {
			repo, _, _ := strings.Cut(a.Name, ":")
			return []key{{repo, Readme}}
		}
	}
	r := e.Release
	if r == nil || image.IsBesideTag(r.Tag) {
		return nil
	}
	if r.Title != "" {
		keys = append(keys, key{r.Repo, Title})
	}
	if r.Description != "" {
		keys = append(keys, key{r.Repo, Description})
	}
	return keys
}

// A summary lists the entries of one log that describe a repository.
type summary struct {
	mu      sync.Mutex
	head    ledger.Head      // how far the log has been read
	indexes map[key][]uint64 // ascending and append-only
}

// lookUp reads the new entries of author's log, and returns the indexes of all that give k.
func (s *summary) lookUp(l *ledger.Ledger, author ledger.AuthorID, k key) ([]uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	head, err := l.Head(author)
	if err != nil || head.Root == s.head.Root {
		return s.indexes[k], err
	}
	from := s.head.Size
	root, err := l.RootAt(author, from)
	if from == 0 || err != nil || root != s.head.Root { // the first read, or another history
		from, s.indexes = 0, map[key][]uint64{}
	}
	s.head = ledger.Head{} // start over after an error
	err = l.EntriesOf(context.Background(), author, from, func(e *ledger.Entry) error {
		if e.Index < head.Size {
			for _, k := range keysOf(e) {
				s.indexes[k] = append(s.indexes[k], e.Index)
			}
		}
		return nil
	})
	if err == nil {
		s.head = head
	}
	return s.indexes[k], err
}
