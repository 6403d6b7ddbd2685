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

// namedAuthors holds the author ids that the user has given an alias, and those that belong to people the user trusts.
type namedAuthors struct {
	mu           sync.Mutex
	authors      map[ledger.AuthorID]bool
	people       []ledger.AuthorID
	peopleLoaded bool // SetTrustedAuthors has been called
}

// SetTrustedAuthors sets the author ids of the people whom the user trusts.
func (c *Catalog) SetTrustedAuthors(all []ledger.AuthorID) {
	c.named.mu.Lock()
	c.named.people, c.named.peopleLoaded = all, true
	c.named.mu.Unlock()
	if err := c.updateRanking(); err != nil {
		c.log.Warn("search results still follow the people you trusted before", "err", err)
	}
}

// updateRanking makes searches rank the images of trusted authors first. It leaves the index alone until
// SetTrustedAuthors has been called, so that startup ranks only once.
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

// Trusts reports whether author is this node's own, has an alias, or belongs to a trusted person or a network member.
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

// LoadAliases reloads the user's aliases from the store and updates the search ranking.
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

// Owner classifies an image name by the author that its first component refers to.
type Owner int

// Values of Owner, which says whose image a name refers to, judging by its first component.
const (
	OwnerNone   Owner = iota // the image name does not start with an author
	OwnerMe                  // the image name starts with this node's author
	OwnerAuthor              // the image name starts with another author's alias, domain or ID
)

// OwnerOf classifies the first component of an image name. An alias takes precedence over member names and domains.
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
			return OwnerAuthor, nil // resolving the name will report the error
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

// aliasOrMember resolves name as an alias or, failing that, as the name of a network member.
func (c *Catalog) aliasOrMember(name string) (ledger.AuthorID, error) {
	id, err := c.deps.Store.Alias(name)
	if member := c.Members().AuthorOf(name); member != "" && errors.Is(err, store.ErrNotFound) {
		return member, nil
	}
	return id, err
}

// memberName returns author's member name in a private network, or "" if there is none or an alias shadows it.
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

// IsReleased reports whether a local log has a release of the image name ref, even a revoked or otherwise invalid one.
// It does not use the network.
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

// FirstNonEmpty returns the first value that is not empty.
func FirstNonEmpty(values ...string) string {
	for _, v := range values {
		if v != "" {
			return v
		}
	}
	return ""
}
