package guests

import (
	"cmp"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
)

// texts describe a release.
type texts struct{ title, description string }

func (t texts) summary() string    { return cmp.Or(t.description, t.title) }
func (t texts) searchable() string { return strings.ToLower(t.title + " " + t.description) }

// textsOf returns the texts that a release has or inherits. one may be nil. Only a revocation changes them, so they
// are cached as long as verdicts are.
func (s *VisibleImages) textsOf(author ledger.AuthorID, repo string, one *release) texts {
	if one == nil {
		return texts{}
	}
	one.mu.Lock()
	defer one.mu.Unlock()
	epoch := s.deps.Validator.Verdicts.Epoch()
	if epoch == one.shownEpoch {
		return one.shown
	}
	rec := index.Record{Author: author, Repo: repo, Tag: one.tag, Index: one.index}
	rec.Title, rec.Description = one.own.title, one.own.description
	if err := s.deps.Catalog.Descriptions.Describe(&rec); err != nil {
		return one.own // a pull must not fail for this
	}
	one.shown, one.shownEpoch = texts{rec.Title, rec.Description}, epoch
	return one.shown
}
