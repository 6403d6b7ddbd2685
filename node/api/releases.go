package api

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// Move is the transfer of a repository from one author to another.
type Move struct {
	Repo     string `json:"repo"`
	From     string `json:"from"`     // the author who gave up the repository
	To       string `json:"to"`       // the author who receives the repository
	Transfer uint64 `json:"transfer"` // index of the transfer entry in the previous owner's log
	// Accept is the index of the entry in which the new owner accepted the transfer. It is 0 if this node knows of no
	// acceptance; the repository's name then still refers to the previous owner's images.
	Accept uint64 `json:"accept,omitempty"`
}

// AttestedContent names a document by its digest.
type AttestedContent struct {
	MediaType string `json:"media_type"`
	Digest    string `json:"digest"`
	Size      int64  `json:"size"`
}

// Opinions are the endorsements and attestations of an image. There is at most one endorsement per author or OpenPGP
// key. Trusted people come first, then authors with an alias.
type Opinions struct {
	Endorsements []Endorsement `json:"endorsements,omitempty"`
	Attestations []Attestation `json:"attestations,omitempty"`
	Dated        *Date         `json:"dated,omitempty"` // the earliest timestamp of the release
}

// Endorsement is an author's signed approval of an image.
type Endorsement struct {
	Author  string `json:"author"`
	Name    string `json:"name"`    // your name for the author
	Trusted bool   `json:"trusted"` // whether you have a local name for the endorsing author
	Entry   uint64 `json:"entry"`   // index of the endorsement in its author's log
	Role    string `json:"role,omitempty"`
	Comment string `json:"comment,omitempty"`
	// Person is the person you trust who signs with that author or key, as listed by dockchain trust.
	Person string `json:"person,omitempty"`
	// Key identifies the signer's OpenPGP key, if one was used. Author is then only the author whose log records the
	// signature.
	Key string `json:"key,omitempty"`
	// Unconfirmed is set if the endorser's log is unavailable, so that a revocation would go unnoticed.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

// Attestation is an in-toto predicate about an image. The log entry has its text.
type Attestation struct {
	Author        string `json:"author"`
	Name          string `json:"name"`
	Trusted       bool   `json:"trusted"`
	Entry         uint64 `json:"entry"`
	PredicateType string `json:"predicate_type"`
	Size          int    `json:"size,omitempty"` // bytes of the predicate, if the entry contains it
	// Content is where the predicate is, if the entry does not contain it.
	Content *AttestedContent `json:"content,omitempty"`
	Sealed  *Sealed          `json:"sealed,omitempty"` // set if the attestation is encrypted
}

// Voucher says that an author vouches for another one until a given time.
type Voucher struct {
	Author  string    `json:"author"` // the other party: the author who vouches, or the one vouched for
	Name    string    `json:"name"`
	Trusted bool      `json:"trusted"`
	Entry   uint64    `json:"entry"` // index of the vouch entry in the log of the author who vouches
	Until   time.Time `json:"until"`
}

// SearchRequest is an image search. Query uses the syntax of package index.
//
// See [Client.Search] and [Client.SearchPage]. Most callers set Query, and Limit and Offset to choose a page. Author
// and Platform narrow the search.
type SearchRequest struct {
	Query    string `json:"query" query:"q=WORDS"`
	Platform string `json:"platform,omitempty" query:"platform=OS/ARCH"`
	// Author finds only images by this author: an alias, "me" or an author id.
	Author string `json:"author,omitempty" query:"author=AUTHOR"`
	// Limit is the maximum number of results; default 25, at most 100.
	Limit  int `json:"limit,omitempty" query:"limit=25,lax"`
	Offset int `json:"offset,omitempty" query:"offset=0,lax"`
	// Signer, if "trusted", limits the results to images signed by you or by someone you trust.
	Signer string `json:"signer,omitempty" query:"signer=trusted"`
	// Local finds only images of which all or some platforms are on this node.
	Local bool `json:"local,omitempty" query:"local=true"`
	// Group returns one result for each repository: its tag latest, or else its highest matching version.
	Group bool `json:"group,omitempty" query:"group=true"`
	// Line lets NAME:17 find 17.6 in a repository that has no tag 17. Group implies it.
	Line bool `json:"line,omitempty" query:"line=true"`
	// Remote also sends the query to index nodes, if this node has left out logs that could match.
	Remote bool `json:"remote,omitempty" query:"remote=true"`
	// Cached also finds the images that this node has pulled from other registries, and lists them first.
	Cached bool `json:"cached,omitempty" query:"cached=true"`
	// Site, with Cached, also sends the query to the members of the site, and finds the images that only they have.
	Site bool `json:"site,omitempty" query:"site=true"`
}

// Found is one search result: a release of an author or an image of another registry, which has no
// author and is Shared.
//
// See [Client.Search].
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
//
// See [Client.Show].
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
//
// See [Client.Aliases]. For [Client.SetAlias], set Name and Author.
type Alias struct {
	Name   string `json:"name"`
	Author string `json:"author"`
	// Force sets the alias even if its name is already in use on this node. It appears only in requests.
	Force bool `json:"force,omitempty"`
}

// Shared describes who shares an image from another registry, and which digests they report for its tag.
type Shared struct {
	People int `json:"people"` // number of people who share it
	// Trusted lists the sharers whom you trust, by your names for them; "me" is you.
	Trusted []string `json:"trusted,omitempty"`
	// Since is the day on which someone you trust first reported the tag's top-ranked digest. If nobody you trust
	// shares the tag, it is the day of anyone's first report.
	Since    time.Time `json:"since,omitzero"`
	Disputed bool      `json:"disputed,omitempty"` // sharers disagree on the digest; only trusted ones count, if any
	// Digests are the digests reported for the tag, best first: by trusted sharers, then number of sharers, then age.
	// There are at most 8; More counts the others.
	Digests   []SaidDigest `json:"digests"`
	More      int          `json:"more,omitempty"`
	LooksLike *Likeness    `json:"looks_like,omitempty"`
}

// SaidDigest is a digest that a tag in another registry pointed to, according to people who share that image.
type SaidDigest struct {
	Digest  string    `json:"digest"`
	People  int       `json:"people"`            // number of sharers who report this digest
	Trusted []string  `json:"trusted,omitempty"` // names of the sharers whom you trust
	First   time.Time `json:"first"`             // day of the earliest report
	Last    time.Time `json:"last"`              // day on which the newest sharer first reported it
	Magnet  string    `json:"magnet"`
}

// Likeness is a better known repository with a name that looks the same.
type Likeness struct {
	Ref     string   `json:"ref"` // the better known repository, as HOST/REPO
	People  int      `json:"people"`
	Trusted []string `json:"trusted,omitempty"`
}

// Summary returns one line on who shares the image and whether they agree on its digest:
//
//	shared by 12 people, 2 of them yours; same digest since 3 December
func (s *Shared) Summary(now time.Time) string {
	text := "shared by " + FormatPeople(s.People)
	switch yours := len(s.Trusted); {
	case yours == 0:
	case s.People == 1:
		text += ", " + s.Trusted[0]
	default:
		text += fmt.Sprintf(", %d of them yours", yours)
	}
	since := FormatDay(s.Since, now)
	switch several := len(s.Digests)+s.More > 1; {
	case s.Disputed:
		text += fmt.Sprintf("; they disagree: %d digests", len(s.Digests)+s.More)
	case several:
		text += "; yours say the same since " + since + ", others do not"
	default:
		text += "; same digest since " + since
	}
	if s.LooksLike != nil {
		return s.LooksLike.String() + "; " + text
	}
	return text
}

// String returns the warning to print after the name of the lesser-known repository:
//
//	looks like docker.io/library/postgres, which 12 people share
func (l *Likeness) String() string {
	verb := " share"
	if l.People == 1 {
		verb = " shares"
	}
	return "looks like " + l.Ref + ", which " + FormatPeople(l.People) + verb
}

// Summary returns one line on who reports the digest, and since when:
//
//	11 people, alice among them, since 3 December, the last since 9 December
func (d *SaidDigest) Summary(now time.Time) string {
	text := FormatPeople(d.People)
	switch {
	case len(d.Trusted) == d.People:
		text = strings.Join(d.Trusted, ", ")
	case len(d.Trusted) > 0:
		text += ", " + strings.Join(d.Trusted, ", ") + " among them"
	}
	text += ", since " + FormatDay(d.First, now)
	if !d.Last.Equal(d.First) {
		text += ", the last since " + FormatDay(d.Last, now)
	}
	return text
}

func FormatPeople(n int) string {
	if n == 1 {
		return "1 person"
	}
	return strconv.Itoa(n) + " people"
}

func FormatDay(t, now time.Time) string {
	if t.Year() == now.UTC().Year() {
		return t.Format("2 January")
	}
	return t.Format("2 January 2006")
}
