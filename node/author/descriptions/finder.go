// Package descriptions finds the title, description and README that a release inherits from its repository.
//
// A release that lacks one of them shows the newest one that its author gave the repository before, and that still
// holds: see [ledger.Ledger.TextsEnded]. Signatures and other referrers neither give nor inherit any. Nothing is signed
// or saved for this: a log is read at its first use, and then only its new entries are. The search index stores the
// inherited texts with each release.
package descriptions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/lru"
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
	logs   *lru.LRU[ledger.AuthorID, *summary]
}

// NewFinder returns a Finder for the logs in l.
func NewFinder(l *ledger.Ledger) *Finder {
	return &Finder{ledger: l, logs: lru.New[ledger.AuthorID, *summary](maxLogs)}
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

// Source returns the newest entry up to the release r that gives its repository the part and whose texts hold, or nil.
// That is an attestation for a README, and otherwise a release.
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

// MayInheritReadme reports whether the release at this index of author's log comes after a README of its repository. It
// decodes no entry that was read before. If in doubt, it reports true.
func (f *Finder) MayInheritReadme(author ledger.AuthorID, at uint64) bool {
	_, heirs, err := f.summaryOf(author).lookUp(f.ledger, author, anyReadme)
	_, isHeir := slices.BinarySearch(heirs, at)
	return isHeir || err != nil
}

// maxRevoked limits the entries with ended texts that one lookup skips.
const maxRevoked = 64

func (f *Finder) newest(author ledger.AuthorID, k key, upTo uint64) (*ledger.Entry, error) {
	indexes, _, err := f.summaryOf(author).lookUp(f.ledger, author, k)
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
		why, err := f.ledger.TextsEnded(e)
		if err != nil {
			return nil, err
		}
		if why == "" && slices.Contains(keysOf(e), k) { // the history may have been replaced meanwhile
			return e, nil
		}
	}
	return nil, nil
}

// Orphans returns the log indexes, below end, of the releases of repo whose inherited title or description has ended.
func (f *Finder) Orphans(repo index.Repo, end uint64) (orphans []uint64, _ error) {
	for _, k := range []key{{repo.Name, Title}, {repo.Name, Description}} {
		sources, heirs, err := f.summaryOf(repo.Author).lookUp(f.ledger, repo.Author, k)
		if err != nil {
			return nil, err
		}
		for len(heirs) > 0 && heirs[0] < end {
			next, _ := slices.BinarySearch(sources, heirs[0])
			until := end
			if next < len(sources) {
				until = min(end, sources[next])
			}
			n, _ := slices.BinarySearch(heirs, until) // these have the same source
			valid, err := f.newest(repo.Author, k, heirs[0])
			if err != nil {
				return nil, err
			}
			if valid == nil || valid.Index != sources[next-1] {
				orphans = append(orphans, heirs[:n]...)
			}
			heirs = heirs[n:]
		}
	}
	slices.Sort(orphans)
	return slices.Compact(orphans), nil
}

// Note takes consecutive entries of a stored log that the caller has decoded anyway, so that they need not be read
// again. It ignores them unless they follow those that were read before. The log's history must not change meanwhile.
func (f *Finder) Note(entries []*ledger.Entry) {
	first, end := entries[0], entries[len(entries)-1].Index+1
	s := f.summaryOf(first.Author)
	s.mu.Lock()
	defer s.mu.Unlock()
	root, err := f.ledger.RootAt(first.Author, end)
	if err != nil {
		return
	}
	if first.Index <= 1 { // the inception describes nothing
		s.indexes, s.heirs = map[key][]uint64{}, map[key][]uint64{}
	} else if !s.endsAt(f.ledger, first.Author, first.Index) {
		return
	}
	for _, e := range entries {
		s.add(e)
	}
	s.head = ledger.Head{Size: end, Root: root}
}

func (f *Finder) summaryOf(author ledger.AuthorID) *summary {
	s, ok := f.logs.Get(author)
	if !ok {
		s = &summary{}
		f.logs.Set(author, s)
	}
	return s
}

type key struct {
	repo string
	part Part
}

// anyReadme is the key of the heirs of READMEs, in all repositories of a log.
var anyReadme = key{part: Readme}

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
	heirs   map[key][]uint64 // likewise, the releases that lack a text which an earlier one gave
}

// lookUp reads the new entries of author's log, and returns the indexes of all that give k, and that inherit it.
func (s *summary) lookUp(l *ledger.Ledger, author ledger.AuthorID, k key) (sources, heirs []uint64, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	head, err := l.Head(author)
	if err != nil || head.Root == s.head.Root {
		return s.indexes[k], s.heirs[k], err
	}
	from := s.head.Size
	if from == 0 || !s.endsAt(l, author, from) { // the first read, or another history
		from, s.indexes, s.heirs = 0, map[key][]uint64{}, map[key][]uint64{}
	}
	s.head = ledger.Head{} // start over after an error
	err = l.EntriesOf(context.Background(), author, from, func(e *ledger.Entry) error {
		if e.Index < head.Size {
			s.add(e)
		}
		return nil
	})
	if err == nil {
		s.head = head
	}
	return s.indexes[k], s.heirs[k], err
}

// endsAt reports whether s has read exactly the first size entries of the stored history of author's log.
func (s *summary) endsAt(l *ledger.Ledger, author ledger.AuthorID, size uint64) bool {
	root, err := l.RootAt(author, size)
	return err == nil && s.head.Size == size && s.head.Root == root
}

func (s *summary) add(e *ledger.Entry) {
	given := keysOf(e)
	for _, k := range given {
		s.indexes[k] = append(s.indexes[k], e.Index)
	}
	if e.Release == nil {
		return
	}
	if len(s.indexes[key{e.Release.Repo, Readme}]) > 0 {
		s.heirs[anyReadme] = append(s.heirs[anyReadme], e.Index)
	}
	for _, k := range []key{{e.Release.Repo, Title}, {e.Release.Repo, Description}} {
		if len(s.indexes[k]) > 0 && !slices.Contains(given, k) && !image.IsBesideTag(e.Release.Tag) {
			s.heirs[k] = append(s.heirs[k], e.Index)
		}
	}
}
