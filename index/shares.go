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

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
)

// Claim is an author's statement of the digest that a tag in another registry had, with the torrent that provides the
// image.
type Claim struct {
	Digest    digest.Digest `json:"digest"` // the digest that the tag pointed to
	Infohash  string        `json:"infohash"`
	Size      int64         `json:"size"`
	Platforms []string      `json:"platforms,omitempty"`
	Since     time.Time     `json:"since"` // the day on which the author saw the tag point to Digest
}

func claimOf(s *ledger.Share) *Claim {
	return &Claim{Digest: s.Root().Digest, Infohash: s.Infohash, Size: s.Size, Platforms: s.Platforms, Since: s.Created.UTC()}
}

// shortHash returns a 72-bit hash of text for use in terms. Long random terms are the most expensive part of indexing.
func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}

// term encodes c, an author's report of the digest that the image called name has, as one search term, so that equal
// reports can be counted. The term consists of name, a hash of the digest, a hash of the torrent's details, and the
// day.
func (c *Claim) term(name string) string {
	given := shortHash(fmt.Sprint(c.Infohash, " ", c.Size, " ", c.Platforms))
	return strings.Join([]string{name, shortHash(string(c.Digest)), given[:6], c.Since.Format(time.DateOnly)}, " ")
}

// Word records that one author shares an image from another registry, and which digest and torrent that author
// currently gives for its name.
type Word struct {
	Author ledger.AuthorID `json:"author"`
	Name   string          `json:"name"` // name of the shared image, as HOST/REPO:TAG
	// Said holds the log indexes of the author's latest share entries for the name, newest first. If one is revoked,
	// the previous one applies again.
	Said  []uint64 `json:"said"`
	Entry uint64   `json:"entry,omitempty"` // log index of the author's newest unrevoked entry that shares Name
	*Claim
	Title       string `json:"title,omitempty"`
	Description string `json:"description,omitempty"`
}

// maxShareHistory is how many of an author's log entries that share the same image name are remembered. If the newest
// is revoked, the previous one applies again.
const maxShareHistory = 4

func shareID(author ledger.AuthorID, name string) string { return "w/" + string(author) + "/" + name }

// Bleve field names for the documents about images shared from other registries (types Word and sharedName). Once an
// author revokes the sharing of an image, the Word document has only fieldSharer among these.
const (
	fieldSharer      = "sharer" // the author who shares an external image
	fieldShareKeys   = "of"     // a shared image's lookup keys: name, lookalikeTerm, digest and infohash hashes
	fieldShareRepo   = "from"   // the shared image's repository, as HOST/REPO
	fieldClaim       = "said"   // the digest and torrent that the author reports; see Claim.term
	fieldPreferredBy = "by"     // the authors who share an image name and whom the user trusts

	kindShared = "shared"
)

// lookalikeTerm returns a search term that is the same for repo and for all repository names that look like it.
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

// applyShares records in c the log entries in shares, each of which announces that its author shares an image from
// another registry. It updates one Word document per author and image name.
func (index *Index) applyShares(c *changeSet, l Ledger, shares []*ledger.Entry) error {
	var ids []string // documents that may already be indexed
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

// resolveLatest sets w.Claim from the newest unrevoked log entry among the indexes in w.Said. It takes entries from
// loaded if they are there, and reads the others from l.
func (w *Word) resolveLatest(l Ledger, loaded []*ledger.Entry) error {
	have := func(index uint64) int {
		return slices.IndexFunc(loaded, func(e *ledger.Entry) bool { return e.Index == index })
	}
	if l == nil && have(w.Said[0]) < 0 {
		return nil // w already reflects a newer entry
	}
	w.Claim, w.Entry, w.Title, w.Description = nil, 0, "", ""
	for _, index := range w.Said {
		var e *ledger.Entry
		var err error
		if i := have(index); i >= 0 {
			e = loaded[i]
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

// refreshShares rechecks whether the author's log entries that share external images are revoked, and adds the updated
// documents to c. The in argument selects the entries to recheck.
func (index *Index) refreshShares(c *changeSet, l Ledger, author ledger.AuthorID, in entryScope) error {
	q := exact(fieldSharer, string(author))
	switch {
	case in.ref != "":
		return nil // revoking a tag affects only releases
	case in.digest != "":
		q = allOf(q, exact(fieldShareKeys, shortHash(in.digest.String())))
	}
	return index.eachShare(q, func(w *Word) error {
		if c.shares[shareID(author, w.Name)] != nil {
			return nil // already resolved in this batch
		}
		c.shares[shareID(author, w.Name)] = w
		return w.resolveLatest(l, nil)
	})
}

// eachShare calls f for each record matching q that says an author shares an image from another registry. The caller
// holds index.mu.
func (index *Index) eachShare(q query, f func(*Word) error) error {
	return eachOf(index, q, f)
}
