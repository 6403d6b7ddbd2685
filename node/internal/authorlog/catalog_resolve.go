package authorlog

import (
	"context"
	"errors"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	DefaultResults = 25
	MaxResults     = 100
)

// LocalRecords are the releases of a target that this node's ledger has, best
// first; none is no error. What the owners before released counts where those
// after released nothing.
func (c *Catalog) LocalRecords(ctx context.Context, t Target) ([]index.Record, error) {
	if len(t.owners) == 0 {
		return c.recordsOf(ctx, t)
	}
	for _, owner := range t.owners {
		t.Author = owner
		if records, err := c.recordsOf(ctx, t); err != nil || len(records) > 0 {
			return records, err
		}
	}
	return nil, nil
}

// recordsOf are those of the target's author.
func (c *Catalog) recordsOf(ctx context.Context, t Target) ([]index.Record, error) {
	if t.Magnet == nil && t.Ref.Digest == "" {
		rec, err := c.Resolve(ctx, t.Author, t.Ref.Repo, t.Ref.Tag)
		if errdefs.IsNotFound(err) {
			return nil, nil
		}
		return []index.Record{rec}, err
	}
	var places []store.ReleaseAt
	var err error
	if t.Magnet != nil {
		places, err = c.deps.Store.ReleasesOf(t.Infohash())
	} else {
		places, err = c.deps.Store.ReleasesOfDigest(t.Ref.Digest)
	}
	if err != nil {
		return nil, err
	}
	var records []index.Record
	for _, at := range places {
		rec, err := c.RecordAt(ctx, at)
		if err != nil {
			return nil, err
		}
		if c.matchesTarget(rec, t) {
			records = append(records, rec)
		}
	}
	return records, nil
}

// Resolve gives what author/repo:tag stands for, or ErrNotFound. The ledger is asked, which
// knows a release before the index has it; what was taken back comes with the reason.
func (c *Catalog) Resolve(ctx context.Context, author ledger.AuthorID, repo, tag string) (index.Record, error) {
	at, err := c.deps.Ledger.Tagged(author, repo, tag)
	if errors.Is(err, ledger.ErrNotFound) {
		return c.deps.Index.Resolve(author, repo, tag) // of a tag whose last release does not count
	}
	if err != nil {
		return index.Record{}, err
	}
	return c.RecordAt(ctx, store.ReleaseAt{Author: author, Index: at})
}

// Newest gives the release that an author made last of a repository and did not take back,
// among the tags that wanted takes, or ErrNotFound.
func (c *Catalog) Newest(ctx context.Context, author ledger.AuthorID, repo string, wanted func(tag string) bool) (index.Record, error) {
	at, err := c.deps.Ledger.Newest(author, repo, wanted)
	if err != nil {
		return index.Record{}, errdefs.WrapNotFound(err)
	}
	return c.RecordAt(ctx, store.ReleaseAt{Author: author, Index: at})
}

// matchesTarget reports whether a release answers a target as far as names go.
func (c *Catalog) matchesTarget(r index.Record, t Target) bool {
	if t.Author != "" && r.Author != t.Author {
		return false
	}
	return t.Magnet != nil || r.Repo == t.Ref.Repo && (t.Ref.Tag == "" || r.Tag == t.Ref.Tag)
}

// RecordAt reads a release out of the ledger as the catalogue would have it.
func (c *Catalog) RecordAt(ctx context.Context, at store.ReleaseAt) (index.Record, error) {
	leaves, err := c.deps.Ledger.Range(ctx, at.Author, at.Index, at.Index+1, peers.MaxPage)
	if err != nil {
		return index.Record{}, err
	}
	e, err := ledger.DecodeEntry(at.Author, at.Index, leaves[0])
	if err != nil {
		return index.Record{}, err
	}
	rec := index.RecordOf(e)
	standing, err := c.deps.Ledger.Standing(e)
	rec.Revoked = standing.Revoked
	return rec, err
}

// DescribeBlob describes a blob of an image, and says whether it is here.
func (c *Catalog) DescribeBlob(d digest.Digest, size int64, infohash string) ShownBlob {
	_, err := c.deps.Blobs.Stat(d)
	return ShownBlob{Digest: d.String(), Size: size, Infohash: infohash, Local: err == nil}
}

// Aliases lists this user's petnames.
func (c *Catalog) Aliases(context.Context) ([]Alias, error) {
	all, err := c.deps.Store.Aliases()
	if err != nil {
		return nil, err
	}
	out := make([]Alias, len(all))
	for i, a := range all {
		out[i] = Alias{Name: a.Name, Author: string(a.Author)}
	}
	return out, nil
}

// SearchRequest is a query in the index's grammar.
type SearchRequest struct {
	Query    string `json:"query"`
	Platform string `json:"platform,omitempty"`
	Author   string `json:"author,omitempty"` // petname, "me" or author id
	Limit    int    `json:"limit,omitempty"`  // 0: 25, at most 100
	Offset   int    `json:"offset,omitempty"`
	// Signer "trusted" finds only images that this user or a person of GET trust signed.
	Signer string `json:"signer,omitempty"`
	// Local finds only images of which all or some platforms are on this node.
	Local bool `json:"local,omitempty"`
}

// Values of Found.Signer.
const (
	SignerMe       = "me"
	SignerTrusted  = "trusted"
	SignerNamed    = "named"
	SignerStranger = "stranger"
)

// Found is one search result: a release of an author or an image of another registry, which has no
// author and is Shared.
type Found struct {
	Ref    string `json:"ref"` // with your name for the author or the author's domain, if there is one
	Digest string `json:"digest"`
	Magnet string `json:"magnet"`
	Author string `json:"author"`
	Names  []Name `json:"names,omitempty"` // the domains and accounts that name the author
	// Signer is "me", "trusted" (a person you trust), "named" (you only gave the author a name) or
	// "stranger"; left out for images of other registries.
	Signer string `json:"signer,omitempty"`
	// SignedBy are the people you trust whose signatures on it count, as in verify; "me" is you.
	SignedBy []string `json:"signed_by,omitempty"`
	// SignerName is your name for the signer, if there is one.
	SignerName  string            `json:"signer_name,omitempty"`
	Title       string            `json:"title,omitempty"`
	Description string            `json:"description"`
	Labels      map[string]string `json:"labels,omitempty"`
	Platforms   []string          `json:"platforms,omitempty"`
	Size        int64             `json:"size"`
	Created     time.Time         `json:"created"`
	Local       bool              `json:"local"` // the whole image is on this node
	// LocalPlatforms are the platforms on this node, if only some of them are.
	LocalPlatforms []string `json:"local_platforms,omitempty"`
	Score          float64  `json:"score"`
	// Unwitnessed is how many witnesses have seen it, if this node's policy requires more.
	Unwitnessed string `json:"unwitnessed,omitempty"`
	// Shared describes an image of another registry, and is nil for releases. Ref is its name there,
	// and Digest and Magnet are those of its first digest.
	Shared *Shared `json:"shared,omitempty"`
	// Standing is how well it has proved itself to people you trust; nil: none of them says anything.
	Standing *runs.Standing `json:"standing,omitempty"`
	// Talk is the number of threads about its repository that you can see.
	Talk int `json:"talk,omitempty"`
}

// Shown is a complete description of one image.
type Shown struct {
	Found
	MediaType string           `json:"media_type"`
	Entry     uint64           `json:"entry"`             // index of the release in the author's log
	LogSize   uint64           `json:"log_size"`          // entries of that log on this node
	Revoked   string           `json:"revoked,omitempty"` // why its author revoked it
	Blobs     []ShownBlob      `json:"blobs,omitempty"`
	Holders   []string         `json:"holders,omitempty"`    // peers known to have it
	Tags      []string         `json:"tags,omitempty"`       // the first 100 tags of its repository
	Moved     []Move           `json:"moved,omitempty"`      // how the name came to its present author
	Readme    *AttestedContent `json:"readme,omitempty"`     // the README that its author signed
	BuiltFrom string           `json:"built_from,omitempty"` // its source, and who says so, in a line
	Before    string           `json:"before,omitempty"`     // the image that was released in its repository before it
	// AuthorStanding is the standing of everything that its author released.
	AuthorStanding *runs.Standing `json:"author_standing,omitempty"`
	Opinions
}

// ShownBlob is one file of an image.
type ShownBlob struct {
	Digest   string `json:"digest"`
	Size     int64  `json:"size"`
	Infohash string `json:"infohash,omitempty"`
	Local    bool   `json:"local"`
}

// Alias is your own name for an author.
type Alias struct {
	Name   string `json:"name"`
	Author string `json:"author"`
	// Force sets the name even if it means something else on this node. Only requests have it.
	Force bool `json:"force,omitempty"`
}
