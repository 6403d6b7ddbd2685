package authorlog

import (
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// RepoName is the name of a target's repository with the id of its author.
func RepoName(t Target) string { return string(t.Author) + "/" + t.Ref.Repo }

// Target is what a fetch, verify or show is about: a magnet link or a name.
type Target struct {
	Text   string
	Magnet *metainfo.Magnet // when it is a link
	Ref    image.Ref        // when it is a name
	Author ledger.AuthorID  // of the name, or of the link where it says
	// Shared is the name in another registry by which somebody asked for the image of the link:
	// then who shares it as one of that repository counts alone, and Ref.Digest is what the tag
	// is.
	Shared upstream.Ref
	// SharedAt are the entries that say so, whom this user trusts first.
	SharedAt []store.EntryAt
	// SkipAuthors are authors whose release of the link is not wanted any more.
	SkipAuthors []ledger.AuthorID
	// Moved are the steps by which the name's repository came to author, and owners
	// who had it, the present one first; see follow.
	Moved  []Move
	owners []ledger.AuthorID
}

// Infohash is the link's, or empty for a name.
func (t Target) Infohash() string {
	if t.Magnet == nil {
		return ""
	}
	return t.Magnet.Infohash.String()
}

// Claim is that a release is what the target asks for.
func (t Target) Claim(p *ledger.Proved) ledger.Claim {
	return ledger.Claim{
		Proved: p, Infohash: t.Infohash(), Digest: t.Ref.Digest,
		Tagged: t.IsByTag(),
	}
}

// IsByTag reports whether the target means whatever has a tag now, and not certain bytes.
func (t Target) IsByTag() bool { return t.Magnet == nil && t.Ref.Digest == "" }

// WrapNotFound adds to the error that nobody has the image why that may be so: a link without
// quotes ends for the shell at its first &, before the addresses.
func (t Target) WrapNotFound(err error) error {
	if t.Magnet == nil || t.Shared.Host != "" || !t.Magnet.IsBare() || !errors.Is(err, errdefs.ErrTimeout) && !errors.Is(err, errdefs.ErrNotFound) {
		return err
	}
	return fmt.Errorf("%w; the link has no addresses: put the whole link in quotes, or the shell cuts it at the first &", err)
}

// ParseTarget reads what people name an image by: AUTHOR/REPO[:TAG][@DIGEST], a
// magnet link, as it was pasted, or the digest of a release that is known here.
func (c *Catalog) ParseTarget(s string) (Target, error) {
	t := Target{Text: s}
	if metainfo.IsMagnet(s) {
		m, err := metainfo.ParseMagnet(s)
		if err != nil {
			return t, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
		}
		if m.Network != "" && (m.Network != c.deps.Ledger.Network() || !c.IsPrivate()) {
			return t, fmt.Errorf("%w: the link belongs to the private network %s, which only its members can reach", errdefs.ErrNoNetwork, m.Network)
		}
		if c.IsPrivate() { // asking them would tell the infohash
			m.Peers, m.Trackers, m.WebSeeds = nil, nil, nil
		}
		t.Magnet = &m
		if m.Author != "" {
			if t.Author, err = ledger.ParseAuthorID(m.Author); err != nil {
				return t, fmt.Errorf("%w: the link's author: %w", errdefs.ErrBadRequest, err)
			}
		}
		return t, nil
	}
	if begins, ok := image.BareDigest(s); ok {
		return byDigest(c, t, begins)
	}
	return c.parseName(s)
}

// ResolveAuthor finds the author that this user calls by a name: "me", a
// petname, a member's name, a domain, or the id itself.
func (c *Catalog) ResolveAuthor(name string) (ledger.AuthorID, error) {
	name = normalizeAuthor(name)
	if name == SelfAuthor {
		return c.deps.Me.ID, nil
	}
	if id, err := ledger.ParseAuthorID(name); err == nil {
		return id, nil
	}
	id, err := c.aliasOrMember(name)
	if !errors.Is(err, store.ErrNotFound) {
		return id, err
	}
	if id, err = c.Claims().AuthorOf(name); id == "" && err == nil {
		return "", fmt.Errorf("%w: %s", errdefs.ErrNoAlias, name)
	}
	return id, err
}

// RefOf writes a reference as this user would: with "me", the petname or the domain
// where the author has one.
func (c *Catalog) RefOf(author ledger.AuthorID, repo, tag string) string {
	return image.Ref{Author: c.NameOf(author), Repo: repo, Tag: tag}.String()
}

// NameOf is what this user calls an author.
func (c *Catalog) NameOf(author ledger.AuthorID) string {
	if author == c.deps.Me.ID {
		return SelfAuthor
	}
	if names, err := c.deps.Store.NamesOf(author); err == nil && len(names) > 0 {
		return names[0]
	}
	return FirstNonEmpty(c.memberName(author), c.Claims().DomainOf(author), string(author))
}
