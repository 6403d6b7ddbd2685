package index

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/blevesearch/bleve/v2"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/typed"
)

// Claim is what somebody says that a tag of another registry was, and the image that is given
// for it.
type Claim struct {
	Digest    digest.Digest `json:"digest"` // what the tag was
	Infohash  string        `json:"infohash"`
	Size      int64         `json:"size"`
	Platforms []string      `json:"platforms,omitempty"`
	Since     time.Time     `json:"since"` // the day
}

func claimOf(s *ledger.Share) *Claim {
	return &Claim{Digest: s.Root().Digest, Infohash: s.Infohash, Size: s.Size, Platforms: s.Platforms, Since: s.Created.UTC()}
}

// shortHash stands for a text in a term. The dictionary of the index has each of them, and long ones
// that nobody can foresee are what folding costs most.
func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}

// term is a claim about a name as one term, by which those who say the same are counted: the
// name, what the tag was, what is given for it, and the day.
func (c *Claim) term(name string) string {
	given := shortHash(fmt.Sprint(c.Infohash, " ", c.Size, " ", c.Platforms))
	return strings.Join([]string{name, shortHash(string(c.Digest)), given[:6], c.Since.Format(time.DateOnly)}, " ")
}

// Word is what one author says of one name.
type Word struct {
	Author ledger.AuthorID `json:"author"`
	Name   string          `json:"name"` // HOST/REPO:TAG
	// Said are the last entries in which the author shares it, the newest first: where one is
	// taken back, the one before counts again.
	Said  []uint64 `json:"said"`
	Entry uint64   `json:"entry,omitempty"` // the one that counts
	*Claim
	Title       string `json:"title,omitempty"`
	Description string `json:"description,omitempty"`
}

// maxShareHistory is how many entries of an author about one name are looked at for one that counts.
const maxShareHistory = 4

func shareID(author ledger.AuthorID, name string) string { return "w/" + string(author) + "/" + name }

// Fields of words and names, besides those of releases.
const (
	fieldSharer      = "sharer" // of a word: its author
	fieldShareKeys   = "of"     // of a word that counts: HOST/REPO:TAG, what HOST/REPO looks like, and the short digest and infohash
	fieldShareRepo   = "from"   // of a word that counts: HOST/REPO
	fieldClaim       = "said"   // of a word that counts: its claim
	fieldPreferredBy = "by"     // of a name: those who share it whom the user prefers

	kindShared = "shared"
)

// lookalikeTerm is the term in fieldShareKeys for what a repository looks like.
func lookalikeTerm(repo string) string { return "~" + typed.Shape(repo) }

func (w *Word) document(*Index) (map[string]any, error) {
	stored, err := json.Marshal(w)
	if err != nil {
		return nil, fmt.Errorf("encoding what %s says about %s: %w", w.Author, w.Name, err)
	}
	doc := map[string]any{fieldSharer: string(w.Author), fieldRec: string(stored)}
	if w.Claim != nil {
		repo, _ := splitName(w.Name)
		doc[fieldShareKeys] = joinTerms(w.Name, lookalikeTerm(repo), shortHash(string(w.Digest)), shortHash(w.Infohash))
		doc[fieldShareRepo], doc[fieldClaim] = repo, w.term(w.Name)
	}
	return doc, nil
}

// applyShares puts into c what the shares among entries make of what their authors say.
func (index *Index) applyShares(c *changeSet, l Ledger, shares []*ledger.Entry) error {
	var ids []string // of words that may be here
	heard := map[string][]*ledger.Entry{}
	for _, e := range shares {
		id := shareID(e.Author, e.Share.Name())
		if heard[id] == nil && index.logs[e.Author].Top > 0 {
			ids = append(ids, id)
		}
		heard[id] = append(heard[id], e)
	}
	if len(ids) > 0 {
		if err := index.eachShare(bleve.NewDocIDQuery(ids), func(w *Word) error {
			c.shares[shareID(w.Author, w.Name)] = w
			return nil
		}); err != nil {
			return err
		}
	}
	for id, entries := range heard {
		w := c.shares[id]
		if w == nil {
			w = &Word{Author: entries[0].Author, Name: entries[0].Share.Name()}
			c.shares[id] = w
		}
		for _, e := range entries {
			w.Said = append(w.Said, e.Index)
		}
		slices.SortFunc(w.Said, func(a, b uint64) int { return cmp.Compare(b, a) })
		w.Said = slices.Compact(w.Said)
		w.Said = w.Said[:min(len(w.Said), maxShareHistory)]
		if err := w.resolveLatest(l, entries); err != nil {
			return err
		}
	}
	return nil
}

// resolveLatest finds the last of what was said that its author did not take back. Some of the entries
// are at hand.
func (w *Word) resolveLatest(l Ledger, atHand []*ledger.Entry) error {
	have := func(index uint64) int {
		return slices.IndexFunc(atHand, func(e *ledger.Entry) bool { return e.Index == index })
	}
	if l == nil && have(w.Said[0]) < 0 {
		return nil // it had a newer one
	}
	w.Claim, w.Entry, w.Title, w.Description = nil, 0, "", ""
	for _, index := range w.Said {
		var e *ledger.Entry
		var err error
		if i := have(index); i >= 0 {
			e = atHand[i]
		} else if e, err = entryAt(l, w.Author, index); err != nil {
			return err
		}
		if e.Share == nil {
			return fmt.Errorf("%w: entry %d of %s shares nothing", ErrRebuild, index, w.Author)
		}
		s, err := standing(l, e)
		if err != nil {
			return err
		}
		if s.Revoked == "" {
			w.Entry, w.Claim, w.Title, w.Description = index, claimOf(e.Share), e.Share.Title, e.Share.Description
			return nil
		}
	}
	return nil
}

// refreshShares puts into c what has changed of what an author says within reach.
func (index *Index) refreshShares(c *changeSet, l Ledger, author ledger.AuthorID, in entryScope) error {
	q := exact(fieldSharer, string(author))
	switch {
	case in.ref != "":
		return nil // of releases alone
	case in.digest != "":
		q = allOf(q, exact(fieldShareKeys, shortHash(in.digest.String())))
	}
	return index.eachShare(q, func(w *Word) error {
		if c.shares[shareID(author, w.Name)] != nil {
			return nil // it was weighed just now
		}
		c.shares[shareID(author, w.Name)] = w
		return w.resolveLatest(l, nil)
	})
}

// eachShare calls f with the words that match; the caller holds x.mu.
func (index *Index) eachShare(q query, f func(*Word) error) error {
	return eachOf(index, q, f)
}
