package seed

import (
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// NamedImage is an image with the name that a log entry gives it. The entry either releases an author's own image, or
// shares one from another registry. A shared image keeps its upstream name and has no publisher.
type NamedImage struct {
	Author  ledger.AuthorID // signer of the release or share
	Release *ledger.Release
	Share   *ledger.Share // nil for a release; if set, Release is derived from it
	// ByName is set if the user requested the shared image by its upstream name, rather than by magnet link.
	ByName bool
}

// Publisher returns the author who released the image, or "" for a shared upstream image.
func (c NamedImage) Publisher() ledger.AuthorID {
	if c.Share != nil {
		return ""
	}
	return c.Author
}

// Sharer returns the author who shares the upstream image, or "" for a released image.
func (c NamedImage) Sharer() string {
	if c.Share == nil {
		return ""
	}
	return string(c.Author)
}

// Name returns the image's display name for magnet links.
func (c NamedImage) Name() string {
	if c.Share != nil {
		return c.Share.Name()
	}
	return c.Release.Repo + ":" + c.Release.Tag
}

// Repo returns the image's repository, which belongs to an author or to an upstream registry.
func (c NamedImage) Repo() Repo {
	if c.Share != nil {
		return Repo{Author: ledger.AuthorID(c.Share.Registry), Name: c.Share.Repo}
	}
	return Repo{Author: c.Author, Name: c.Release.Repo}
}

// Ref returns the image's reference, using the local alias of its author.
func (c NamedImage) Ref(names *authorlog.Catalog) string {
	if c.Share != nil {
		return c.Share.Name()
	}
	return names.RefOf(c.Author, c.Release.Repo, c.Release.Tag)
}

// Repo identifies a repository of an author or of an upstream registry.
type Repo struct {
	Author ledger.AuthorID // an author ID, or the host of an upstream registry
	Name   string
}

func (r Repo) String() string { return string(r.Author) + "/" + r.Name }
