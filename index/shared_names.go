package index

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/blevesearch/bleve/v2"

	"github.com/dockchains/dockchain/internal/versions"
	"github.com/dockchains/dockchain/ledger"
)

// sharedName is the single search document of a shared image from another registry, however many authors share it.
// Untrusted authors control nothing in it but the name.
type sharedName struct {
	full        string            // the full image name, as HOST/REPO:TAG
	preferredBy []ledger.AuthorID // authors whom the user trusts and who share the image
}

func nameID(full string) string { return "s/" + full }

func splitName(full string) (repo, tag string) {
	colon := strings.LastIndexByte(full, ':')
	return full[:colon], full[colon+1:]
}

// familiarName shortens a repository as Docker does, dropping "docker.io/" and "library/".
func familiarName(repo string) string {
	rest, ok := strings.CutPrefix(repo, "docker.io/")
	if !ok {
		return repo
	}
	return strings.TrimPrefix(rest, "library/")
}

func (n *sharedName) document(x *Index) (map[string]any, error) {
	repo, tag := splitName(n.full)
	stored, err := json.Marshal(map[string]string{"repo": repo, "tag": tag})
	if err != nil {
		return nil, fmt.Errorf("encoding %s: %w", n.full, err)
	}
	known := familiarName(repo)
	base := known[strings.LastIndexByte(known, '/')+1:]
	by := make([]string, len(n.preferredBy))
	for i, author := range n.preferredBy {
		by[i] = string(author)
	}
	doc := map[string]any{
		fieldKind:        kinds(kindShared),
		fieldPreferredBy: joinTerms(by...),
		fieldRepo:        joinTerms(repo, known),
		fieldTag:         tag,
		fieldWords:       joinTerms(nameTerm(repo), nameTerm(known), nameTerm(base)),
		fieldShortened:   joinTerms(withoutEndings(nameTerm(base))...),
		fieldLine:        joinTerms(versions.Lines(tag)...),
		fieldPrefixes:    joinTerms(append(prefixTerms(known, base), partTerms(base, "")...)...),
		fieldName:        wordForms(known),
		fieldRawName:     distinctWords(known),
		fieldExtra:       wordForms(distinctWords(repo, tag)),
		fieldRec:         string(stored),
	}
	if len(by) > 0 {
		markPreferred(doc, kindShared, Repo{Name: repo})
	}
	sortKey{len(by) > 0, x.standing(Record{Repo: repo})}.put(doc, len(known))
	return doc, nil
}

// updateNames keeps the search documents of external image names in step with c.shares, the changed records of who
// shares them. It adds the resulting creations, updates and deletions to c.
func (index *Index) updateNames(c *changeSet) error {
	byName := map[string][]*Word{}
	var unpreferred []string // IDs of names whose only changes are claims by non-preferred authors
	for _, w := range c.shares {
		byName[w.Name] = append(byName[w.Name], w)
	}
	for full, words := range byName {
		if c.preferredChanged || slices.ContainsFunc(words, func(w *Word) bool { return w.Claim == nil || index.prefers(w.Author) }) {
			if err := index.updateName(c, full, words); err != nil {
				return err
			}
			continue
		}
		unpreferred = append(unpreferred, nameID(full))
		c.names[nameID(full)] = &sharedName{full: full}
	}
	for ids := range slices.Chunk(unpreferred, maxBatch) {
		if err := index.each(bleve.NewDocIDQuery(ids), func(r Record) error {
			delete(c.names, nameID(r.Ref())) // already indexed and unchanged
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// updateName rebuilds in c the search document for the image name full (HOST/REPO:TAG), or deletes it if nobody shares
// that image any more. The now argument holds the authors' share records that this batch changes. The others are read
// from the index.
func (index *Index) updateName(c *changeSet, full string, now []*Word) error {
	by, shared := map[ledger.AuthorID]bool{}, false
	hear := func(w *Word) {
		shared = true
		if index.prefers(w.Author) {
			by[w.Author] = true
		}
	}
	for _, w := range now {
		if w.Claim != nil {
			hear(w)
		}
	}
	of := exact(fieldShareKeys, full)
	before := func(w *Word) error {
		if c.shares[shareID(w.Author, full)] == nil {
			hear(w)
		}
		return nil
	}
	if friends := index.preferred(); len(friends) > 0 {
		if err := index.eachShare(allOf(of, oneOf(fieldSharer, friends)), before); err != nil {
			return err
		}
	}
	if !shared {
		err := index.eachShare(of, func(w *Word) error {
			if before(w); shared {
				return errStopIteration
			}
			return nil
		})
		if err != nil && !errors.Is(err, errStopIteration) {
			return err
		}
	}
	c.names[nameID(full)] = nil
	if shared {
		c.names[nameID(full)] = &sharedName{full: full, preferredBy: slices.Sorted(maps.Keys(by))}
	}
	return nil
}

// keepName rebuilds in c the search document for an image name that is known to be shared.
func (index *Index) keepName(c *changeSet, full string) error {
	return index.updateName(c, full, []*Word{{Claim: &Claim{}}})
}

var errStopIteration = errors.New("enough")

// oneOf matches documents whose field has any of the values.
func oneOf[T ~string](field string, values []T) query {
	qs := make([]query, len(values))
	for i, v := range values {
		qs[i] = exact(field, string(v))
	}
	return anyOf(qs...)
}
