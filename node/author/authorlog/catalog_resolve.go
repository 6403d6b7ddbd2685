package authorlog

import (
	"context"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	DefaultResults = 25
	MaxResults     = 100
)

// Newest returns author's latest unrevoked release of repo whose tag satisfies wanted, or ErrNotFound.
func (c *Catalog) Newest(ctx context.Context, author ledger.AuthorID, repo string, wanted func(tag string) bool) (index.Record, error) {
	at, err := c.deps.Ledger.Newest(author, repo, wanted)
	if err != nil {
		return index.Record{}, errdefs.WrapNotFound(err)
	}
	return c.RecordAt(ctx, store.ReleaseAt{Author: author, Index: at})
}

// DescribeBlob describes a blob of an image, including whether it is stored locally.
func (c *Catalog) DescribeBlob(d digest.Digest, size int64, infohash string) ShownBlob {
	_, err := c.deps.Blobs.Stat(d)
	return ShownBlob{Digest: d.String(), Size: size, Infohash: infohash, Local: err == nil}
}

// Aliases lists the user's aliases for authors.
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

// SearchRequest is an image search. Query uses the syntax of package index.
type SearchRequest struct {
	Query    string `json:"query"`
	Platform string `json:"platform,omitempty"`
	Author   string `json:"author,omitempty"` // only find images by this author: an alias, "me" or an author id
	Limit    int    `json:"limit,omitempty"`  // maximum number of results; default 25, at most 100
	Offset   int    `json:"offset,omitempty"`
	// Signer, if "trusted", limits the results to images signed by you or by someone you trust.
	Signer string `json:"signer,omitempty"`
	// Local finds only images of which all or some platforms are on this node.
	Local bool `json:"local,omitempty"`
	// Group returns one result for each repository: its tag latest, or else its highest matching version.
	Group bool `json:"group,omitempty"`
	// Line lets NAME:17 find 17.6 in a repository that has no tag 17. Group implies it.
	Line bool `json:"line,omitempty"`
	// Remote also sends the query to index nodes, if this node has left out logs that could match.
	Remote bool `json:"remote,omitempty"`
	// Cached also finds the images that this node has pulled from other registries, and lists them first.
	Cached bool `json:"cached,omitempty"`
	// Site, with Cached, also sends the query to the members of the site, and finds the images that only they have.
	Site bool `json:"site,omitempty"`
}

// Values of Found.Signer, which says how the signer of a search result relates to the user.
const (
	SignerMe       = "me"
	SignerTrusted  = "trusted"
	SignerNamed    = "named"
	SignerStranger = "stranger"
)

// Found is one search result: a release of an author or an image of another registry, which has no
// author and is Shared.
type Found struct {
	Ref    string `json:"ref"` // the image's name, with your alias for the author or their domain, if any
	Digest string `json:"digest"`
	Magnet string `json:"magnet"`
	Author string `json:"author"`
	Names  []Name `json:"names,omitempty"` // the author's verified domains and accounts
	// Signer says how the image's signer relates to you: "me", "trusted" (a person you trust), "named" (you only gave
	// the author a name) or "stranger". It is left out for images of other registries.
	Signer string `json:"signer,omitempty"`
	// SignedBy lists the people you trust who have a valid signature on the image; "me" is you.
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
	// LooksLike is a repository of yours, or of someone you trust, whose name this image's could be mistaken for.
	LooksLike string `json:"looks_like,omitempty"`
	// Missing lists the words of the query that the image lacks, if it matches only some.
	Missing []string `json:"missing,omitempty"`
	// NoHolder is set if no node with the image answered the last show, fetch or pull, at most ten minutes ago.
	NoHolder bool `json:"no_holder,omitempty"`
	// Unwitnessed says how many witnesses have cosigned the release, if this node's policy requires more.
	Unwitnessed string `json:"unwitnessed,omitempty"`
	// Shared describes an image from another registry, and is nil for releases. Ref is then its name in that registry,
	// and Digest and Magnet belong to the first shared digest.
	Shared *Shared `json:"shared,omitempty"`
	// Cached is set for an image that this node or a member has pulled from another registry. Ref is then its name there.
	Cached *Cached `json:"cached,omitempty"`
	// Standing is the image's score from run reports by people you trust. It is nil if there are none.
	Standing *runs.Standing `json:"standing,omitempty"`
	// Talk is the number of visible discussion threads about the image's repository.
	Talk int `json:"talk,omitempty"`
	// OtherTags is the number of the repository's other matching tags, in a grouped search. If Via is set, it is an
	// index node's unverified count.
	OtherTags int `json:"other_tags,omitempty"`
	// Via lists the peer ids of the index nodes that sent this result. It is empty for results from this node's logs.
	Via []string `json:"via,omitempty"`
	// Behind is a warning if this comes from a copy of the author's log that is known to lack newer entries.
	Behind string `json:"behind,omitempty"`
}

// Shown is a complete description of one image.
type Shown struct {
	Found
	MediaType string           `json:"media_type"`
	Entry     uint64           `json:"entry"`             // index of the release in the author's log
	LogSize   uint64           `json:"log_size"`          // number of entries in this node's copy of the author's log
	Revoked   string           `json:"revoked,omitempty"` // why the author revoked the image; empty if it is not revoked
	Blobs     []ShownBlob      `json:"blobs,omitempty"`
	Holders   []string         `json:"holders,omitempty"`    // peers known to have the image
	Tags      []string         `json:"tags,omitempty"`       // the first 100 tags of its repository
	Moved     []Move           `json:"moved,omitempty"`      // transfers of the repository to its current owner
	Readme    *AttestedContent `json:"readme,omitempty"`     // the README that its author signed
	BuiltFrom string           `json:"built_from,omitempty"` // one line on the image's source and who attests to it
	Before    string           `json:"before,omitempty"`     // the previous release in the repository
	// CachedAs is HOST/REPO@DIGEST of the cached image with this name, if it differs from the shared one.
	CachedAs string `json:"cached_as,omitempty"`
	// AuthorStanding is the reliability score of all images by this image's author, based on run reports.
	AuthorStanding *runs.Standing `json:"author_standing,omitempty"`
	// OpinionsIncomplete is set if the network has not answered yet, so that endorsements and reports may be missing.
	OpinionsIncomplete bool `json:"opinions_incomplete,omitempty"`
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
	// Force sets the alias even if its name is already in use on this node. It appears only in requests.
	Force bool `json:"force,omitempty"`
}
