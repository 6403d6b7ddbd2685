package ledger

import (
	"slices"
	"sort"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"
)

// maxTagHistories limits the logs whose tag histories are cached.
const maxTagHistories = 256

// A tagHistory holds the releases and tag revocations of one repository. The state has only the last of each.
type tagHistory struct {
	releases    map[string][]tagRelease    // by tag, oldest first
	revocations map[string][]tagRevocation // by tag, oldest first
	tags        map[digest.Digest][]string // each tag that has had the image
}

type tagRelease struct {
	index uint64
	image digest.Digest
}

type tagRevocation struct {
	index uint64
	*Revoke
}

func newTagHistory() *tagHistory {
	return &tagHistory{map[string][]tagRelease{}, map[string][]tagRevocation{}, map[digest.Digest][]string{}}
}

// taggedRepo returns the repository in which e releases or revokes a tag, or "".
func taggedRepo(e *Entry) string {
	switch s := e.Statement.(type) {
	case *Release:
		return s.Repo
	case *Revoke:
		return s.Repo
	}
	return ""
}

// add appends e, which releases or revokes a tag.
func (h *tagHistory) add(e *Entry) {
	switch s := e.Statement.(type) {
	case *Release:
		// These strings are slices of the whole statement, which must not stay in memory.
		h.addRelease(strings.Clone(s.Tag), tagRelease{e.Index, digest.Digest(strings.Clone(string(s.Image.Digest)))})
	case *Revoke:
		h.revocations[s.Tag] = append(h.revocations[s.Tag], tagRevocation{e.Index, s})
	}
}

func (h *tagHistory) addRelease(tag string, r tagRelease) {
	h.releases[tag] = append(h.releases[tag], r)
	if i, ok := slices.BinarySearch(h.tags[r.image], tag); !ok {
		h.tags[r.image] = slices.Insert(h.tags[r.image], i, tag)
	}
}

// before returns a copy of h without the entries from index on.
func (h *tagHistory) before(index uint64) *tagHistory {
	earlier := newTagHistory()
	for tag, releases := range h.releases {
		for _, r := range releases {
			if r.index < index {
				earlier.addRelease(tag, r)
			}
		}
	}
	for tag, revocations := range h.revocations {
		isLater := func(r tagRevocation) bool { return r.index >= index }
		earlier.revocations[tag] = slices.DeleteFunc(slices.Clone(revocations), isLater)
	}
	return earlier
}

// at returns the release that tag had just before the entry at index, or the zero value.
func (h *tagHistory) at(tag string, index uint64) tagRelease {
	all := h.releases[tag]
	if n := sort.Search(len(all), func(i int) bool { return all[i].index >= index }); n > 0 {
		return all[n-1]
	}
	return tagRelease{}
}

// tagHistories caches the tag histories of one log.
type tagHistories struct {
	mu     sync.Mutex
	head   Head // up to which the log was read
	byRepo map[string]*tagHistory
}

// withTagHistory calls fn with the history of a repository, which fn must not change or keep. The history includes the
// invalid part of a frozen log, but no void entries.
func (l *Ledger) withTagHistory(author AuthorID, repo string, fn func(*tagHistory)) error {
	cached, ok := l.histories.Get(author)
	if !ok {
		cached = &tagHistories{}
		l.histories.Set(author, cached)
	}
	cached.mu.Lock()
	defer cached.mu.Unlock()
	if err := l.updateTagHistories(cached, author); err != nil {
		cached.head = Head{}
		return err
	}
	if h := cached.byRepo[repo]; h != nil {
		fn(h)
	}
	return nil
}

// updateTagHistories reads the entries that cached lacks, or all if the log was replaced.
func (l *Ledger) updateTagHistories(cached *tagHistories, author AuthorID) error {
	head, err := l.store.Head(author)
	if err != nil || head.Root == cached.head.Root {
		return err
	}
	from := min(cached.head.Size, head.Size)
	if root, err := l.rootAt(author, from); from == 0 || err != nil || root != cached.head.Root {
		from, cached.byRepo = 0, map[string]*tagHistory{}
	}
	cached.head = head
	return l.entries(author, from, head.Size, func(e *Entry) error {
		if r, ok := e.Statement.(*Recover); ok {
			for repo, h := range cached.byRepo {
				cached.byRepo[repo] = h.before(r.VoidFrom)
			}
		}
		if repo := taggedRepo(e); repo != "" {
			if cached.byRepo[repo] == nil {
				cached.byRepo[repo] = newTagHistory()
			}
			cached.byRepo[repo].add(e)
		}
		return nil
	})
}
