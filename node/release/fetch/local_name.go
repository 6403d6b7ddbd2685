package fetch

import (
	"context"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/release/seed"
)

// An image's local name is its name in Docker or in an exported file. It always comes from a signed entry. It omits
// the author, so alice/team/app:1.0 becomes team/app:1.0, unless the image could then pass for another.

// localName returns the local name of c, which was requested as t. It returns "" if t has only a digest, as docker pull
// NAME@DIGEST sets no tag.
func (f *Fetcher) localName(ctx context.Context, t authorlog.Target, c seed.NamedImage) (string, error) {
	if c.ByName {
		return upstreamName(t.Text, c.Share), nil
	}
	if t.IsPinnedTag() { // c may be a substitute for the release with that tag
		pinned := *c.Release
		pinned.Tag = t.Ref.Tag
		c.Release = &pinned
	}
	isKnown, err := f.deps.Catalog.Trusts(c.Author)
	switch {
	case err != nil, t.Magnet == nil && t.Ref.Tag == "":
		return "", err
	case !isKnown && t.Magnet != nil && !t.ShowsName(c.Name()):
		return f.nameWithAuthor(c), nil
	case c.Share != nil:
		return upstreamName("", c.Share), nil
	case f.hasUnprovenHost(ctx, c), !isKnown && f.namesOtherAuthor(c):
		return f.nameWithAuthor(c), nil
	}
	return c.Name(), nil
}

// upstreamName returns the local name of an image of another registry that was requested as target. Like Docker, it
// omits "docker.io/" and "library/".
func upstreamName(target string, s *ledger.Share) string {
	if strings.Contains(target, "@") {
		return ""
	}
	name, isHub := strings.CutPrefix(s.Name(), "docker.io/")
	if short := strings.TrimPrefix(name, "library/"); isHub && !strings.Contains(short, "/") {
		return short
	}
	return name
}

// exportedName returns the name that the destination TRANSPORT:PATH[:NAME] gives an image whose local name is name. It
// returns "" if that is only a tag in an OCI layout.
func exportedName(destination, name string) string {
	parts := strings.SplitN(destination, ":", 3)
	switch {
	case len(parts) < 3, parts[2] == "", strings.HasSuffix(name, ":"+parts[2]):
		return name
	case parts[0] != "docker-archive" && !strings.ContainsAny(parts[2], ":/"):
		return ""
	}
	return parts[2]
}

// nameWithAuthor returns the local name of c that begins with its signer.
func (f *Fetcher) nameWithAuthor(c seed.NamedImage) string {
	repo := c.Release.Repo
	if c.Share != nil { // only the first element of a name may have a port
		host := strings.FieldsFunc(c.Share.Registry, func(r rune) bool { return strings.ContainsRune(":[]", r) })
		repo = strings.Join(host, "-") + "/" + repo
	}
	return f.deps.Catalog.RefOf(c.Author, repo, c.Release.Tag)
}

// hasUnprovenHost reports whether the repository of c begins with a host, and its author has proved neither that domain
// nor a namespace there that contains it.
func (f *Fetcher) hasUnprovenHost(ctx context.Context, c seed.NamedImage) bool {
	host, _, ok := typed.CutHost(c.Release.Repo)
	if !ok {
		return false
	}
	if owner, err := f.deps.Catalog.Claims().AuthorOf(host); err == nil && owner == c.Author {
		return false
	}
	owner, _ := f.deps.Catalog.Claims().NamespaceOf(ctx, c.Release.Repo, false)
	return owner != c.Author
}

// namesOtherAuthor reports whether the repository of c begins with the name or id of another author.
func (f *Fetcher) namesOtherAuthor(c seed.NamedImage) bool {
	author, ok := f.deps.Catalog.AuthorIn(c.Release.Repo)
	return ok && author != c.Author
}

// hasMovedOn reports whether c is a release whose tag no longer means its image. If in doubt, it does.
func (f *Fetcher) hasMovedOn(ctx context.Context, c seed.NamedImage) bool {
	if c.Share != nil {
		return false
	}
	t, err := f.deps.Catalog.MovedTarget(c.FullName())
	if err != nil {
		return true
	}
	now, refused, err := f.findLocal(ctx, t)
	return err != nil || refused != nil || (now != nil && now.Release.Image.Digest != c.Release.Image.Digest)
}

// recordName saves the name of c for its image, unless it would take that name from a newer one.
func (f *Fetcher) recordName(ctx context.Context, c seed.NamedImage) {
	if had := f.deps.LocalImages.LookupName(c.FullName()); had == "" || (had != c.Release.Infohash && !f.hasMovedOn(ctx, c)) {
		f.deps.LocalImages.RecordName(c)
	}
}

// FindStored returns a valid release of t from the local logs, with its local name. It asks no peer.
func (f *Fetcher) FindStored(ctx context.Context, t authorlog.Target) (*Candidate, error) {
	c, refused, err := f.findLocal(ctx, t)
	switch {
	case err != nil:
		return nil, err
	case c == nil && refused != nil:
		return nil, refused
	case c == nil:
		return nil, fmt.Errorf("%w: its author's log has no such release", api.ErrNotFound)
	}
	c.name, err = f.localName(ctx, t, c.NamedImage)
	return c, err
}

// LocalName returns the local name of a result of [Fetcher.FindStored].
func (c *Candidate) LocalName() string { return c.name }
