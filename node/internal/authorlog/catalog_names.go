package authorlog

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

// namedAuthors are the authors that this node's user gave a name, and those of the people whom she
// trusts.
type namedAuthors struct {
	mu           sync.Mutex
	authors      map[ledger.AuthorID]bool
	people       []ledger.AuthorID
	peopleLoaded bool // the people were told
}

// SetTrustedAuthors is told by which authors the people speak whom this node's user trusts.
func (c *Catalog) SetTrustedAuthors(all []ledger.AuthorID) {
	c.named.mu.Lock()
	c.named.people, c.named.peopleLoaded = all, true
	c.named.mu.Unlock()
	if err := c.updateRanking(); err != nil {
		c.log.Warn("search results still follow the people you trusted before", "err", err)
	}
}

// updateRanking has what those released or share whom this user trusts found before what others did.
// It waits until the people are known, so that a start ranks nothing twice.
func (c *Catalog) updateRanking() error {
	c.Claims().OnTrustChanged()
	c.named.mu.Lock()
	learned := c.named.peopleLoaded
	c.named.mu.Unlock()
	if !learned {
		return nil
	}
	return c.deps.Index.Prefer(slices.Collect(maps.Keys(c.Shares.trusted())))
}

// Trusts reports whether an author is this node's own, or its user gave it a name or trusts
// who speaks by it, or it is a member's.
func (c *Catalog) Trusts(author ledger.AuthorID) (bool, error) {
	if author == c.deps.Me.ID || c.Members().IsMember(author) {
		return true, nil
	}
	c.named.mu.Lock()
	defer c.named.mu.Unlock()
	return c.named.authors[author] || slices.Contains(c.named.people, author), nil
}

// IsNamed reports whether this node's user gave an author a name, or the founder of a private network did.
func (c *Catalog) IsNamed(author ledger.AuthorID) bool {
	if c.Members().Names()[author] != "" {
		return true
	}
	c.named.mu.Lock()
	defer c.named.mu.Unlock()
	return c.named.authors[author]
}

// LoadAliases reads whom this node's user gave a name.
func (c *Catalog) LoadAliases() error {
	aliases, err := c.deps.Store.Aliases()
	if err != nil {
		return err
	}
	authors := map[ledger.AuthorID]bool{}
	for _, a := range aliases {
		authors[a.Author] = true
	}
	c.named.mu.Lock()
	c.named.authors = authors
	c.named.mu.Unlock()
	return c.updateRanking()
}

// Owner says whose a name is, by its first component.
type Owner int

// Owners of names.
const (
	OwnerNone   Owner = iota // of no author
	OwnerMe                  // of this node's
	OwnerAuthor              // of another, by petname, domain or id
)

// OwnerOf tells whose names are that begin with a component. A petname wins over
// whatever else the word may mean.
func (c *Catalog) OwnerOf(first string) (Owner, error) {
	if first == SelfAuthor {
		return OwnerMe, nil
	}
	id, err := ledger.ParseAuthorID(first)
	if err != nil {
		id, err = c.aliasOrMember(first)
	}
	if errors.Is(err, store.ErrNotFound) {
		if id, err = c.Claims().AuthorOf(first); err != nil {
			return OwnerAuthor, nil // whoever resolves it says why it means nobody
		}
	}
	switch {
	case id == "" && err == nil:
		return OwnerNone, nil
	case err != nil:
		return OwnerNone, err
	case id == c.deps.Me.ID:
		return OwnerMe, nil
	}
	return OwnerAuthor, nil
}

// aliasOrMember finds the author whom this user gave a name, or else the member who has it.
func (c *Catalog) aliasOrMember(name string) (ledger.AuthorID, error) {
	id, err := c.deps.Store.Alias(name)
	if member := c.Members().AuthorOf(name); member != "" && errors.Is(err, store.ErrNotFound) {
		return member, nil
	}
	return id, err
}

// memberName is an author's name in a private network, unless an alias gives that name to another.
func (c *Catalog) memberName(author ledger.AuthorID) string {
	name := c.Members().Names()[author]
	if name == "" {
		return ""
	}
	if id, err := c.aliasOrMember(name); err != nil || id != author {
		return ""
	}
	return name
}

// IsReleased reports whether the ledger here has a release of a reference, whatever
// the verdict on it; it asks nobody.
func (c *Catalog) IsReleased(ctx context.Context, ref string) (bool, error) {
	t, err := c.ParseTarget(ref)
	if err == nil {
		t, err = c.FollowMoves(t)
	}
	if err != nil {
		return false, err
	}
	records, err := c.LocalRecords(ctx, t)
	return len(records) > 0, err
}

// SelfAuthor is the name by which this node's user calls its own author.
const SelfAuthor = "me"

// FirstNonEmpty is the first value that is not empty.
func FirstNonEmpty(values ...string) string {
	for _, v := range values {
		if v != "" {
			return v
		}
	}
	return ""
}
