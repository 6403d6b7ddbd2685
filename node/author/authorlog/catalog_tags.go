package authorlog

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// referrersTag matches the tags that list an image's referrers, such as signatures and SBOMs (the fallback tag schema
// of the OCI distribution specification).
var referrersTag = regexp.MustCompile(`^sha256-[0-9a-f]{64}$`)

// Tags returns up to limit pullable tags of t's repository that sort after the given tag, in byte order. It returns
// ErrNotFound if no local log has the repository. t must come from [Catalog.FollowMoves].
func (c *Catalog) Tags(t Target, after string, limit int) ([]string, error) {
	tags, err := c.tagsOf(t, after, limit)
	if err != nil || len(tags) > 0 {
		return tags, err
	}
	for _, owner := range t.owners {
		if o, err := c.deps.Ledger.Ownership(owner, t.Ref.Repo); err != nil || o != (ledger.Ownership{}) {
			return tags, err
		}
	}
	return nil, fmt.Errorf("%w: this node knows no release of %s/%s", api.ErrNotFound, c.NameOf(t.Author), t.Ref.Repo)
}

// TagsWarning is [Catalog.Behind] for the present owner of AUTHOR/REPO.
func (c *Catalog) TagsWarning(name string) string {
	t, err := c.MovedTarget(name)
	if err != nil {
		return ""
	}
	return c.Outdated(t.Author)
}

// TagsOf returns the tags of AUTHOR/REPO that point to digest d.
func (c *Catalog) TagsOf(name string, d digest.Digest) (tags []string, err error) {
	t, err := c.MovedTarget(name)
	for _, owner := range t.owners {
		also, terr := c.deps.Ledger.TagsOf(owner, t.Ref.Repo, d)
		tags, err = append(tags, also...), errors.Join(err, terr)
	}
	return tags, err
}

func (c *Catalog) tagsOf(t Target, after string, limit int) ([]string, error) {
	tags := []string{}
	for len(tags) < limit {
		part, upTo, err := c.tagsAfter(t, after, limit-len(tags))
		if err != nil {
			return nil, err
		}
		for _, tag := range part {
			if !tag.Revoked && !referrersTag.MatchString(tag.Name) {
				tags = append(tags, tag.Name)
			}
		}
		if after = upTo; after == "" {
			break
		}
	}
	return tags[:min(len(tags), limit)], nil
}

// tagsAfter returns one page of the tags of t's repository. It includes tags published by the repository's previous
// owners, unless a later owner published the same tag. upTo is the cursor for the next page, or "" at the end.
func (c *Catalog) tagsAfter(t Target, after string, limit int) (all []ledger.Tag, upTo string, err error) {
	for _, owner := range t.owners {
		tags, err := c.deps.Ledger.Tags(owner, t.Ref.Repo, after, limit)
		if err != nil {
			return nil, "", err
		}
		if last := len(tags) - 1; len(tags) == limit && (upTo == "" || tags[last].Name < upTo) {
			upTo = tags[last].Name
		}
		if all == nil {
			all = tags
			continue
		}
		all = append(all, tags...)
	}
	if len(t.owners) == 1 {
		return all, upTo, nil
	}
	byName := func(a, b ledger.Tag) int { return strings.Compare(a.Name, b.Name) }
	slices.SortStableFunc(all, byName)
	all = slices.CompactFunc(all, func(a, b ledger.Tag) bool { return a.Name == b.Name })
	if upTo != "" {
		i, _ := slices.BinarySearchFunc(all, ledger.Tag{Name: upTo}, byName)
		all = all[:i+1]
	}
	return all, upTo, nil
}

// NotFoundError returns an ErrNotFound for t that suggests similar tags or repositories. If the registry in the link t
// could not be asked, it returns that failure instead.
func (c *Catalog) NotFoundError(t Target) error {
	if err := c.deps.Validator.linkFailure(t); err != nil {
		return err
	}
	if behind := c.Outdated(t.Author); behind != "" {
		return fmt.Errorf("%w: no release of %s is known, but %s", api.ErrNotFound, t.Text, behind)
	}
	if t.Magnet != nil {
		return fmt.Errorf("%w: no author known to this node has released %s", api.ErrNotFound, t.Text)
	}
	name := c.NameOf(t.Author)
	repo := name + "/" + t.Ref.Repo
	tags, err := c.tagsOf(t, "", maxSuggestionCandidates)
	if err != nil {
		return err
	}
	if len(tags) > 0 && t.Ref.Digest != "" {
		return fmt.Errorf("%w: %s has no image %s", api.ErrNotFound, repo, t.Ref.Digest)
	}
	if len(tags) > 0 {
		return fmt.Errorf("%w: %s has no tag %s; similar tags: %s", api.ErrNotFound, repo, t.Ref.Tag, strings.Join(similarNames(t.Ref.Tag, tags), ", "))
	}
	repos, err := c.deps.Ledger.Repos(t.Author, "", maxSuggestionCandidates)
	if err != nil {
		return err
	}
	repos = slices.DeleteFunc(repos, func(r string) bool { return r == t.Ref.Repo })
	if len(repos) == 0 {
		return fmt.Errorf("%w: this node knows no release of %s", api.ErrNotFound, repo)
	}
	for i, r := range similarNames(t.Ref.Repo, repos) {
		repos[i] = name + "/" + r
	}
	return fmt.Errorf("%w: %s has no repository %s; similar names: %s", api.ErrNotFound, name, t.Ref.Repo, strings.Join(repos[:min(len(repos), maxSuggestions)], ", "))
}

const (
	maxSuggestionCandidates = 1000 // maximum number of known names compared with a name that was not found
	maxSuggestions          = 3    // maximum number of similar names that a not-found error suggests
)

// similarNames returns up to maxSuggestions of names, by ascending edit distance to name.
func similarNames(name string, names []string) []string {
	names = slices.Clone(names)
	far := make(map[string]int, len(names))
	for _, n := range names {
		far[n] = levenshtein.ComputeDistance(name, n)
	}
	slices.SortStableFunc(names, func(a, b string) int { return far[a] - far[b] })
	return names[:min(len(names), maxSuggestions)]
}

// OwnRepositories returns up to limit repositories of this node's author, such as "me/app", that sort after the given
// name, in byte order.
func (c *Catalog) OwnRepositories(after string, limit int) ([]string, error) {
	const mine = SelfAuthor + "/"
	repo, isMine := strings.CutPrefix(after, mine)
	if !isMine && after > mine {
		return nil, nil
	}
	if !isMine {
		repo = ""
	}
	repos, err := c.deps.Ledger.Repos(c.deps.Me.ID, repo, limit)
	for i, r := range repos {
		repos[i] = mine + r
	}
	return repos, err
}
