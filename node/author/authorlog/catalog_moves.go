package authorlog

import (
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// IsAnyAuthor reports whether t is a magnet link without an author, so that any author's release matches.
func (t Target) IsAnyAuthor() bool { return t.Magnet != nil && t.Author == "" }

// MaxMoves limits how many changes of a repository's owner are followed to resolve an image name.
const MaxMoves = 16

// ParseRepo parses AUTHOR/REPO.
func (c *Catalog) ParseRepo(name string) (ledger.AuthorID, string, error) {
	name = c.Normalize(name)
	ref, err := image.ParseRef(name)
	if err != nil {
		return "", "", fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if name != ref.Name() {
		return "", "", fmt.Errorf("%w: only a whole repository can be transferred; leave out the tag: %s", api.ErrBadRequest, ref.Name())
	}
	author, err := c.ResolveAuthor(ref.Author)
	return author, ref.Repo, err
}

// moves returns the chain of transfers of repo, starting at author. The last one may not be accepted yet.
func (c *Catalog) moves(author ledger.AuthorID, repo string) ([]api.Move, error) {
	var out []api.Move
	for at := author; len(out) < MaxMoves; {
		o, err := c.deps.Ledger.Ownership(at, repo)
		if err != nil || o.Transferred == "" {
			return out, err
		}
		m := api.Move{Repo: repo, From: string(at), To: string(o.Transferred), Transfer: o.Index}
		m.Accept, err = c.deps.Ledger.Accepted(o.Transferred, repo, at, o.Index)
		if err != nil && !errors.Is(err, ledger.ErrNotFound) {
			return out, err
		}
		if out = append(out, m); m.Accept == 0 {
			return out, nil
		}
		at = o.Transferred
	}
	return nil, fmt.Errorf("%w: %s was transferred more than %d times", ledger.ErrTransferred, repo, MaxMoves)
}

// FollowMoves follows the ownership transfers of t's repository. It returns a copy of t with Author set to the current
// owner and Moved to the list of transfers. The copy also remembers the previous owners, whose release of a tag still
// applies if no later owner has published that tag.
func (c *Catalog) FollowMoves(t Target) (Target, error) {
	if t.Magnet != nil {
		return t, nil
	}
	first := t.Author
	if len(t.owners) > 0 {
		first = t.owners[len(t.owners)-1]
	}
	moves, err := c.moves(first, t.Ref.Repo)
	if err != nil {
		return t, err
	}
	t.Moved, t.Author, t.owners = moves, first, []ledger.AuthorID{first}
	for _, m := range moves {
		if m.Accept > 0 {
			t.Author = ledger.AuthorID(m.To)
			t.owners = append([]ledger.AuthorID{t.Author}, t.owners...)
		}
	}
	return t, nil
}

// MovedTarget parses an image reference and follows any transfers of its repository.
func (c *Catalog) MovedTarget(text string) (Target, error) {
	t, err := c.ParseTarget(text)
	if err != nil {
		return t, err
	}
	return c.FollowMoves(t)
}

// AcceptsAuthor reports whether a release by author can match t. Previous owners of the repository are accepted too.
func (t Target) AcceptsAuthor(author ledger.AuthorID) bool {
	return t.Author == "" || author == t.Author || slices.Contains(t.owners, author)
}
