package images

import (
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// NamedImage is an image that somebody released, or one of another registry that somebody shares:
// that has the name that it has there, and no author.
type NamedImage struct {
	Author  ledger.AuthorID // who says so
	Release *ledger.Release
	Share   *ledger.Share // nil: Author released it. Else Release is of this
	// ByName tells that somebody asked for it by its name, and not by a link that has another.
	ByName bool
}

// Publisher is who released it; "" where it is only shared.
func (c NamedImage) Publisher() ledger.AuthorID {
	if c.Share != nil {
		return ""
	}
	return c.Author
}

// Sharer is who shares it; "" where it was released.
func (c NamedImage) Sharer() string {
	if c.Share == nil {
		return ""
	}
	return string(c.Author)
}

// Name is that in magnet links.
func (c NamedImage) Name() string {
	if c.Share != nil {
		return c.Share.Name()
	}
	return c.Release.Repo + ":" + c.Release.Tag
}

// Repo is whose image it is: an author's, or a registry's.
func (c NamedImage) Repo() Repo {
	if c.Share != nil {
		return Repo{Author: ledger.AuthorID(c.Share.Registry), Name: c.Share.Repo}
	}
	return Repo{Author: c.Author, Name: c.Release.Repo}
}

// Ref is what this user calls it.
func (c NamedImage) Ref(names *authorlog.Catalog) string {
	if c.Share != nil {
		return c.Share.Name()
	}
	return names.RefOf(c.Author, c.Release.Repo, c.Release.Tag)
}

// ExportName is what it is called where it is handed on to, after somebody asked for a target.
// Docker leaves its own registry away.
func (c NamedImage) ExportName(names *authorlog.Catalog, target string) string {
	switch {
	case c.Share == nil:
		return ExportName(names, target, c.Release.Repo, c.Release.Tag)
	case !metainfo.IsMagnet(target) && strings.Contains(target, "@"):
		return ""
	}
	name, isHub := strings.CutPrefix(c.Share.Name(), "docker.io/")
	if short := strings.TrimPrefix(name, "library/"); isHub && !strings.Contains(short, "/") {
		return short
	}
	return name
}
