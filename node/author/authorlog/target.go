package authorlog

import (
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// RepoName returns t's repository as AUTHOR-ID/REPO.
func RepoName(t Target) string { return string(t.Author) + "/" + t.Ref.Repo }

// Target is a parsed image reference, either a magnet link or a name, as passed to fetch, verify or show.
type Target struct {
	Text   string
	Magnet *metainfo.Magnet // the parsed magnet link; nil if the user gave a name
	Ref    image.Ref        // the image's parsed name; zero for a plain magnet link
	Author ledger.AuthorID  // the image's author; empty for a magnet link that names none
	// Shared is set if the user named an image of another registry, and that name was resolved to Magnet. Only log
	// entries that share an image of this repository match then, and Ref.Digest is the digest of the tag.
	Shared upstream.Ref
	// SharedAt locates the log entries that share the upstream image named by Shared, those of trusted authors first.
	SharedAt []store.EntryAt
	// SkipAuthors lists authors whose releases of the magnet link are to be ignored.
	SkipAuthors []ledger.AuthorID
	// Moved lists the transfers that brought the repository to Author, and owners lists its owners, the current one
	// first. FollowMoves sets both.
	Moved  []api.Move
	owners []ledger.AuthorID
}

// Infohash returns the magnet link's infohash, or "" if t is a name.
func (t Target) Infohash() string {
	if t.Magnet == nil {
		return ""
	}
	return t.Magnet.Infohash.String()
}

// Claim builds the ledger.Claim with which the ledger checks that p is a valid release of the image that t refers to.
func (t Target) Claim(p *ledger.Proved) ledger.Claim {
	return ledger.Claim{
		Proved: p, Infohash: t.Infohash(), Digest: t.Ref.Digest,
		Tagged: t.IsByTag(),
	}
}

// ShowsName reports whether t is a magnet link that shows the given name. That text is not signed.
func (t Target) ShowsName(name string) bool { return t.Magnet != nil && t.Magnet.Name == name }

// ShowsNameOf reports whether t is a magnet link that shows the name of the release or share in p.
func (t Target) ShowsNameOf(p *ledger.Proved) bool {
	e, err := ledger.DecodeEntry(p.Author(), p.Index, p.Entry)
	switch {
	case err != nil:
		return false
	case e.Share != nil:
		return t.ShowsName(e.Share.Name())
	}
	return e.Release != nil && t.ShowsName(e.Release.Repo+":"+e.Release.Tag)
}

// SortByLinkName returns the releases and shares in all, first those whose name t shows.
func (t Target) SortByLinkName(all []*ledger.Proved) []*ledger.Proved {
	if t.Magnet == nil || t.Magnet.Name == "" || len(all) < 2 {
		return all
	}
	var named, others []*ledger.Proved
	for _, p := range all {
		if t.ShowsNameOf(p) {
			named = append(named, p)
		} else {
			others = append(others, p)
		}
	}
	return append(named, others...)
}

// IsByTag reports whether t names a mutable tag rather than a digest or magnet link.
func (t Target) IsByTag() bool { return t.Magnet == nil && t.Ref.Digest == "" }

// IsPinnedTag reports whether t is a name with both a tag and a digest.
func (t Target) IsPinnedTag() bool { return t.Magnet == nil && t.Ref.Tag != "" && t.Ref.Digest != "" }

// WrapNotFound adds a hint to a not-found or timeout error if t is a magnet link without addresses. The shell cuts an
// unquoted link at the first &, which drops them.
func (t Target) WrapNotFound(err error) error {
	if t.Magnet == nil || t.Shared.Host != "" || !t.Magnet.IsBare() || (!errors.Is(err, api.ErrTimeout) && !errors.Is(err, api.ErrNotFound)) {
		return err
	}
	return fmt.Errorf("%w; the link has no addresses: put the whole link in quotes, or the shell cuts it at the first &", err)
}

// ParseTarget parses an image reference typed by a user: AUTHOR/REPO[:TAG][@DIGEST], a magnet link, or the digest of a
// known release.
func (c *Catalog) ParseTarget(s string) (Target, error) {
	t := Target{Text: s}
	if metainfo.IsMagnet(s) {
		m, err := metainfo.ParseMagnet(s)
		if err != nil {
			return t, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
		}
		if m.Network != "" && (m.Network != c.deps.Ledger.Network() || !c.IsPrivate()) {
			return t, fmt.Errorf("%w: the link belongs to the private network %s, which only its members can reach", api.ErrNoNetwork, m.Network)
		}
		if c.IsPrivate() { // contacting outsiders would leak the infohash
			m.Peers, m.Trackers, m.WebSeeds = nil, nil, nil
		}
		t.Magnet = &m
		if m.Author != "" {
			if t.Author, err = ledger.ParseAuthorID(m.Author); err != nil {
				return t, fmt.Errorf("%w: the link's author: %w", api.ErrBadRequest, err)
			}
		}
		return t, nil
	}
	if begins, ok := image.BareDigest(s); ok {
		return byDigest(c, t, begins)
	}
	return c.parseName(s)
}

// ResolveAuthor returns the author id for "me", an alias, a member name, a domain or an id.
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
		return "", fmt.Errorf("%w: %s", api.ErrNoAlias, name)
	}
	return id, err
}

// AuthorIn returns the author whom the first path element of name stands for, if name has further elements.
func (c *Catalog) AuthorIn(name string) (_ ledger.AuthorID, ok bool) {
	first, _, ok := strings.Cut(name, "/")
	if !ok {
		return "", false
	}
	author, err := c.ResolveAuthor(first)
	return author, err == nil
}

// RefOf formats AUTHOR/REPO:TAG with the author's display name.
func (c *Catalog) RefOf(author ledger.AuthorID, repo, tag string) string {
	return image.Ref{Author: c.NameOf(author), Repo: repo, Tag: tag}.String()
}

// NameOf returns an author's display name: "me", an alias, a member name, a domain, or else the id.
func (c *Catalog) NameOf(author ledger.AuthorID) string {
	if author == c.deps.Me.ID {
		return SelfAuthor
	}
	if names, err := c.deps.Store.NamesOf(author); err == nil && len(names) > 0 {
		return names[0]
	}
	return FirstNonEmpty(c.memberName(author), c.Claims().DomainOf(author), string(author))
}
