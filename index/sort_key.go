package index

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/dockchains/dockchain/ledger"
)

// sortKey is where a document comes among others that match as well: first what is of whom the user
// prefers, then what has the higher standing. For the rest see shuffle.
type sortKey struct {
	preferred bool
	standing  int // 0 to 100
}

// put writes a place into a document, and the length of its name.
func (p sortKey) put(doc map[string]any, length int) {
	doc[fieldOrder] = p.term() + string([]byte{byte(min(length, maxOrder))})
}

const (
	maxStanding   = 100
	firstSortByte = 16  // the byte of the best place
	maxOrder      = 250 // the index puts 255 between terms
)

// term is one byte, the lower the better.
func (p sortKey) term() string {
	b := firstSortByte + maxStanding - p.standing
	if !p.preferred {
		b += maxStanding + 1
	}
	return string([]byte{byte(b)})
}

// The bits of a place as answers are sorted by it, the highest first. Of two names the shorter is
// nearer to what was typed.
const (
	byPreferred uint16 = 0x8000
	byStanding  uint16 = 0x7f00
	byLength    uint16 = 0x00ff
)

// parseSortBits reads what put wrote; 0 is no place.
func parseSortBits(term string) (bits uint16) {
	if len(term) != 2 {
		return 0
	}
	b := int(term[0]) - firstSortByte
	if b <= maxStanding {
		bits = byPreferred
	}
	return bits | uint16(maxStanding-b%(maxStanding+1))<<8 | byLength - uint16(term[1])
}

func sortKeyFromBits(bits uint16) sortKey {
	return sortKey{preferred: bits&byPreferred != 0, standing: int(bits & byStanding >> 8)}
}

// standingKey holds the standings by which the documents were placed, as JSON by AUTHOR/REPO, or
// /HOST/REPO.
var standingKey = []byte("dockchain/standing")

// Repo is a repository of an author or, without one, HOST/REPO in another registry.
type Repo struct {
	Author ledger.AuthorID
	Name   string
}

// Stand tells the standing of repositories, from 1 to 100; all others have none. It is
// remembered, and costs only what changes.
func (index *Index) Stand(all map[Repo]int) error {
	index.applyMu.Lock()
	defer index.applyMu.Unlock()
	index.mu.RLock()
	defer index.mu.RUnlock()
	was, now := *index.standings.Load(), maps.Clone(all)
	maps.DeleteFunc(now, func(_ Repo, n int) bool { return n <= 0 })
	if maps.Equal(was, now) {
		return nil
	}
	index.standings.Store(&now)
	err := index.reindexStandings(was, now)
	if err == nil {
		err = index.saveStandings()
	}
	if err != nil {
		index.standings.Store(&was)
		return fmt.Errorf("ranking by standing in the index: %w", err)
	}
	return nil
}

// reindexStandings writes anew the releases, and the shared names, of repositories that stand otherwise
// than before.
func (index *Index) reindexStandings(was, now map[Repo]int) error {
	c := newChangeSet()
	flush := func(size int) error {
		if len(c.newest)+len(c.names) < size {
			return nil
		}
		full := c
		c = newChangeSet()
		return index.write(full)
	}
	for _, sets := range [][2]map[Repo]int{{was, now}, {now, was}} {
		for repo, n := range sets[0] {
			other, both := sets[1][repo]
			if other == n || both && n < other { // the second time is for those that are in one alone
				continue
			}
			of := exact(fieldAuthor, string(repo.Author))
			if repo.Author == "" {
				of = exact(fieldKind, kindShared)
			}
			if err := index.each(allOf(of, exact(fieldRepo, repo.Name)), func(r Record) error {
				if repo.Author != "" {
					c.newest[releaseID(r.Ref())] = r
				} else if err := index.updateName(c, r.Ref(), []*Word{{Claim: &Claim{}}}); err != nil { // somebody shares it: it is here
					return err
				}
				return flush(maxBatch)
			}); err != nil {
				return err
			}
		}
	}
	return flush(1)
}

func (index *Index) standing(r Record) int {
	return min((*index.standings.Load())[Repo{r.Author, r.Repo}], maxStanding)
}

func (index *Index) saveStandings() error {
	all := map[string]int{}
	for repo, n := range *index.standings.Load() {
		all[string(repo.Author)+"/"+repo.Name] = n
	}
	stored, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return index.idx.SetInternal(standingKey, stored)
}

// saveSortState notes by what documents are placed.
func (index *Index) saveSortState() error {
	return errors.Join(index.savePreferred(), index.saveStandings())
}

// loadSortState is told by what documents are placed.
func (index *Index) loadSortState() error {
	now := map[Repo]int{}
	index.standings.Store(&now)
	stored, err := index.idx.GetInternal(standingKey)
	if err != nil || stored == nil {
		return errors.Join(err, index.loadPreferred())
	}
	all := map[string]int{}
	if err := json.Unmarshal(stored, &all); err != nil {
		return err
	}
	for name, n := range all {
		author, repo, _ := strings.Cut(name, "/")
		now[Repo{ledger.AuthorID(author), repo}] = n
	}
	return index.loadPreferred()
}
