package index

import (
	"path"
	"slices"
	"strings"

	"github.com/blevesearch/bleve/v2/index/scorch"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
)

// markPreferred adds the terms of a searchable image that a preferred author publishes or shares.
func markPreferred(doc map[string]any, kind string, repo Repo) {
	doc[fieldKind] = joinTerms(kinds(kind), kindPreferred)
	doc[fieldPreferredRepo] = repo.term()
	doc[fieldShape] = spellingOf(repo).shape
}

func (r Repo) term() string { return string(r.Author) + "/" + r.Name }

// A spelling holds the last path element of a repository, in the forms that reveal lookalikes.
type spelling struct {
	repo                  Repo
	base, compound, shape string
}

func spellingOf(repo Repo) spelling {
	base := path.Base(repo.Name)
	return spelling{repo, base, nameTerm(base), typed.Shape(base)}
}

// resembles reports whether the names differ at most by similar characters, punctuation, a short ending or one typo.
func (s *spelling) resembles(other *spelling) bool {
	if s.shape == other.shape {
		return true
	}
	short, long := s.compound, other.compound
	if len(short) > len(long) {
		short, long = long, short
	}
	if len(long) < minFuzzyLen || len(long)-len(short) > maxEnding {
		return false
	}
	same := 0
	for same < len(short) && short[same] == long[same] {
		same++
	}
	short, long = short[same:], long[same:]
	if short == "" {
		return same >= minFuzzyLen || len(long) == 1
	}
	isSwapped := len(short) > 1 && short[0] == long[1] && short[1] == long[0] && short[2:] == long[2:]
	return isSwapped || short[1:] == long[1:] || short == long[1:]
}

// readPreferredNames lists the preferred repositories of a segment, including those of deleted documents.
func readPreferredNames(s *scorch.SegmentSnapshot) (names []spelling, _ error) {
	dict, err := s.Segment().Dictionary(fieldPreferredRepo)
	if err != nil {
		return nil, err
	}
	for terms := dict.AutomatonIterator(nil, nil, nil); ; {
		entry, err := terms.Next()
		if entry == nil {
			return names, err
		}
		author, name, _ := strings.Cut(entry.Term, "/")
		names = append(names, spellingOf(Repo{ledger.AuthorID(author), name}))
	}
}

// markLookalikes sets Hit.LooksLike for the results of strangers.
func (r *reader) markLookalikes(page []*result) error {
	var preferred [][]spelling
	for _, s := range r.segments {
		docs, err := s.postings(fieldKind, kindPreferred)
		if err != nil {
			return err
		}
		if docs.Count() == 0 {
			continue
		}
		ranks, err := r.ranks.forSegment(s.SegmentSnapshot, r.snapshot.Segments())
		if err != nil {
			return err
		}
		preferred = append(preferred, ranks.preferredNames)
	}
	for _, res := range page {
		if len(preferred) == 0 || res.sortBits&byPreferred != 0 {
			continue
		}
		like, err := r.resembled(spellingOf(Repo{res.hit.Author, res.hit.Repo}), preferred)
		if err != nil {
			return err
		}
		res.hit.LooksLike = like
	}
	return nil
}

// resembled returns the preferred repository that name could be mistaken for, if any. A name that a preferred author
// also uses is spelled correctly, so it resembles nothing.
func (r *reader) resembled(name spelling, preferred [][]spelling) (Repo, error) {
	var like []Repo
	for _, names := range preferred {
		for i := range names {
			if !name.resembles(&names[i]) {
				continue
			}
			n, err := r.docFrequency(fieldPreferredRepo, names[i].repo.term())
			if err != nil || (n > 0 && names[i].base == name.base) {
				return Repo{}, err
			}
			if n > 0 {
				like = append(like, names[i].repo)
			}
		}
	}
	if len(like) == 0 {
		return Repo{}, nil
	}
	return slices.MinFunc(like, func(a, b Repo) int { return strings.Compare(a.term(), b.term()) }), nil
}
