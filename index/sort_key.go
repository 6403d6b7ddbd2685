package index

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/dockchains/dockchain/ledger"
)

// sortKey orders search results that match a query equally well: images of authors whom the user trusts come first,
// then those with a higher reputation score. A tiebreaker orders the rest.
type sortKey struct {
	preferred bool
	standing  int // the repository's reputation score, 0 to 100
}

// put stores the ranking key p, and the length of the image's name, in the field fieldOrder of the Bleve document doc.
func (p sortKey) put(doc map[string]any, length int) {
	doc[fieldOrder] = p.term() + string([]byte{byte(min(length, maxOrder))})
}

const (
	maxStanding   = 100
	firstSortByte = 16  // byte that encodes the highest search rank; lower ranks get larger bytes
	maxOrder      = 250 // cap on the image name length in a sort key; Bleve separates terms with byte 255
)

// term encodes p as one byte. Lower values rank higher.
func (p sortKey) term() string {
	b := firstSortByte + maxStanding - p.standing
	if !p.preferred {
		b += maxStanding + 1
	}
	return string([]byte{byte(b)})
}

// Bit masks for the three parts of a search result's 16-bit ranking key: trusted author, reputation score and name
// length. Higher keys rank first. The length is stored inverted, because a shorter name is closer to the query.
const (
	byPreferred uint16 = 0x8000
	byStanding  uint16 = 0x7f00
	byLength    uint16 = 0x00ff
)

// parseSortBits decodes a document's stored sort key, as written by sortKey.put, into a number by which search results
// are ranked, highest first. It returns 0 for an invalid term.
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

// standingKey is the key in Bleve's internal storage for the reputation scores last passed to [Index.Stand]. The value
// is a JSON object keyed by AUTHOR/REPO or /HOST/REPO.
var standingKey = []byte("dockchain/standing")

// Repo identifies an author's repository or, if Author is empty, HOST/REPO in another registry.
type Repo struct {
	Author ledger.AuthorID
	Name   string
}

// Stand sets the standing (reputation score, 1 to 100) that repositories are ranked by; unlisted repositories get 0.
// The values are persisted, and only affected documents are rewritten.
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

// reindexStandings rewrites the search documents of every repository whose reputation score differs between was (old
// scores) and now (new scores).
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
			if other == n || (both && n < other) { // handle a repository that is in both maps only once
				continue
			}
			of := exact(fieldAuthor, string(repo.Author))
			if repo.Author == "" {
				of = exact(fieldKind, kindShared)
			}
			if err := index.each(allOf(of, exact(fieldRepo, repo.Name)), func(r Record) error {
				if repo.Author != "" {
					c.newest[releaseID(r.Ref())] = r
				} else if err := index.keepName(c, r.Ref()); err != nil {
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
		all[repo.term()] = n
	}
	stored, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return index.idx.SetInternal(standingKey, stored)
}

// saveSortState persists the inputs of search ranking: the authors whom the user trusts, and the repositories'
// reputation scores.
func (index *Index) saveSortState() error {
	return errors.Join(index.savePreferred(), index.saveStandings())
}

// loadSortState loads the persisted inputs of search ranking: the repositories' reputation scores, and the authors
// whom the user trusts.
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
