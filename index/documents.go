package index

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/blevesearch/bleve/v2"
	"github.com/blevesearch/bleve/v2/analysis/analyzer/custom"
	"github.com/blevesearch/bleve/v2/analysis/analyzer/keyword"
	"github.com/blevesearch/bleve/v2/mapping"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/versions"
	"github.com/dockchains/dockchain/ledger"
)

// Record is the indexed data of one author/repo:tag. For an image from another registry, only Repo (HOST/REPO) and Tag
// are set; see [Index.Known].
type Record struct {
	Author      ledger.AuthorID   `json:"author"`
	Repo        string            `json:"repo"`
	Tag         string            `json:"tag"`
	Index       uint64            `json:"index"` // position of the release in its author's log
	Digest      digest.Digest     `json:"digest"`
	MediaType   string            `json:"media_type"`
	Infohash    string            `json:"infohash"`
	Size        int64             `json:"size"` // size of the OCI layout in bytes
	Layers      int               `json:"layers"`
	Title       string            `json:"title,omitempty"`
	Description string            `json:"description,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	Platforms   []string          `json:"platforms,omitempty"`
	Created     time.Time         `json:"created"` // creation time claimed by the author
	// Revoked is the reason why the release was revoked, as a sentence fragment. Revoked releases still resolve by
	// name, so that the reason can be shown, but searches omit them.
	Revoked string `json:"revoked,omitempty"`
}

// Ref is author/repo:tag, with the author's id, or HOST/REPO:TAG of an image of another
// registry, which has no author.
func (r Record) Ref() string {
	if r.Author == "" {
		return r.Repo + ":" + r.Tag
	}
	return ref(r.Author, r.Repo, r.Tag)
}

func ref(author ledger.AuthorID, repo, tag string) string {
	return string(author) + "/" + repo + ":" + tag
}

// RecordOf returns the Record of a release entry.
func RecordOf(e *ledger.Entry) Record {
	r := e.Release
	return Record{
		Author: e.Author, Repo: r.Repo, Tag: r.Tag, Index: e.Index,
		Digest: r.Image.Digest, MediaType: r.Image.MediaType, Infohash: r.Infohash,
		Size: r.Size, Layers: r.Layers, Title: r.Title, Description: r.Description,
		Labels: r.Labels, Platforms: r.Platforms, Created: r.Created.UTC(),
	}
}

// Field names of the documents in the Bleve search index, followed by the values of fieldKind.
const (
	fieldKind     = "kind"
	fieldRec      = "rec"
	fieldAuthor   = "author"
	fieldRepo     = "repo"
	fieldTag      = "tag"
	fieldWords    = "words"    // the repository name and its last path element, each as a single search term
	fieldOrder    = "order"    // sort key and name length; see sortKey.put
	fieldDigest   = "digest"   // digest of the root manifest or index
	fieldInfohash = "infohash" // infohash of the image's torrent
	fieldPlatform = "platform" // the image's platforms, as os/arch and os/arch/variant
	fieldLabel    = "label"    // the image's labels, each as key and as key=value
	fieldPrefixes = "begins"   // prefixes of the name and of its words, and parts of compound words
	fieldName     = "name"     // words of the repository
	fieldTitle    = "title"    // words of the title
	fieldText     = "text"     // words of the description
	fieldExtra    = "more"     // searchable words from the image's tag, labels and platforms

	fieldLine          = "line"      // the version lines of the tag
	fieldShortened     = "short"     // the last path element without its ending; see withoutEndings
	fieldRawName       = "rawname"   // unstemmed words of the repository, for typos
	fieldRawTitle      = "rawtitle"  // unstemmed words of the title, for typos
	fieldPreferredRepo = "preferred" // only of preferred images: Repo.term
	fieldShape         = "shape"     // only of preferred images: typed.Shape of the last path element

	kindRelease = "release"
	kindRevoked = "revoked"
	// kindReferrers marks a release that holds an image's referrers, such as signatures. Only a search for its exact
	// tag, digest or infohash finds it.
	kindReferrers = "referrers"
	kindLog       = "log"
	// kindSearchable is an extra value of fieldKind that marks the documents a search may return: releases, and images
	// shared from other registries.
	kindSearchable = "found"
	// kindPreferred is a further value for the searchable images that a preferred author publishes or shares.
	kindPreferred = "preferred"
)

// kinds returns the fieldKind value for a document of the given kind. It adds kindSearchable for releases and for
// images shared from other registries, so that searches return them.
func kinds(kind string) string {
	if kind == kindRelease || kind == kindShared {
		return joinTerms(kind, kindSearchable)
	}
	return kind
}

// joinTerms joins terms, which must not contain spaces, into one space-separated field value. Bleve would index a list
// as separate fields, which is slower.
func joinTerms(terms ...string) string { return strings.Join(terms, " ") }

// referrersTag matches the referrers fallback tag of the OCI distribution specification.
var referrersTag = lazyregexp.New(`^sha256-[0-9a-f]{64}$`)

const wordsAnalyzer = "words"

// newMapping returns the Bleve mapping. Exact fields are single terms, text fields are split at spaces, and nothing
// else is indexed.
func newMapping() mapping.IndexMapping {
	doc := bleve.NewDocumentStaticMapping()
	field := func(name, analyzer string, docValues bool) {
		f := bleve.NewTextFieldMapping()
		f.Analyzer, f.Store, f.IncludeInAll, f.IncludeTermVectors, f.DocValues = analyzer, false, false, false, docValues
		doc.AddFieldMappingsAt(name, f)
	}
	for _, name := range []string{fieldAuthor, fieldTag, fieldDigest, fieldInfohash, fieldPlatform, fieldLabel, fieldOrder} {
		field(name, keyword.Name, false)
	}
	for _, name := range []string{fieldSharer, fieldShareRepo, fieldClaim} {
		field(name, keyword.Name, true)
	}
	for _, name := range []string{
		fieldKind, fieldRepo, fieldShareKeys, fieldPreferredBy,
		fieldWords, fieldPrefixes, fieldName, fieldTitle, fieldText, fieldExtra,
		fieldLine, fieldShortened, fieldRawName, fieldRawTitle, fieldPreferredRepo, fieldShape,
	} {
		field(name, wordsAnalyzer, false)
	}
	doc.AddSubDocumentMapping("_all", bleve.NewDocumentDisabledMapping()) // never searched
	stored := bleve.NewTextFieldMapping()
	stored.Index, stored.Store, stored.IncludeInAll, stored.DocValues = false, true, false, false
	doc.AddFieldMappingsAt(fieldRec, stored)

	m := bleve.NewIndexMapping()
	m.DefaultMapping = doc
	if err := m.AddCustomAnalyzer(wordsAnalyzer, map[string]any{
		"type": custom.Name, "tokenizer": spaceTokenizerName,
	}); err != nil { // only for a tokenizer that is not linked in
		panic(fmt.Sprintf("index: %v", err))
	}
	return m
}

// document returns the Bleve document of a release.
func (r Record) document(x *Index) (map[string]any, error) {
	stored, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("encoding %s: %w", r.Ref(), err)
	}
	kind := kindRelease
	switch {
	case r.Revoked != "":
		kind = kindRevoked
	case referrersTag().MatchString(r.Tag):
		kind = kindReferrers
	}
	base := r.Repo[strings.LastIndexByte(r.Repo, '/')+1:]
	more := append([]string{r.Tag}, r.Platforms...)
	for k, v := range r.Labels {
		more = append(more, k, v)
	}
	doc := map[string]any{
		fieldKind:      kinds(kind),
		fieldAuthor:    string(r.Author),
		fieldRepo:      r.Repo,
		fieldTag:       r.Tag,
		fieldWords:     joinTerms(nameTerm(r.Repo), nameTerm(base)),
		fieldShortened: joinTerms(withoutEndings(nameTerm(base))...),
		fieldLine:      joinTerms(versions.Lines(r.Tag)...),
		fieldDigest:    r.Digest.String(),
		fieldInfohash:  r.Infohash,
		fieldPlatform:  platformTerms(r.Platforms),
		fieldLabel:     labelTerms(r.Labels),
		fieldPrefixes:  joinTerms(append(prefixTerms(r.Repo, base), partTerms(base, r.Title+" "+r.Description)...)...),
		fieldName:      wordForms(r.Repo),
		fieldRawName:   distinctWords(r.Repo),
		fieldTitle:     wordForms(r.Title),
		fieldRawTitle:  distinctWords(r.Title),
		fieldText:      wordForms(r.Description),
		fieldExtra:     wordForms(distinctWords(more...)),
		fieldRec:       string(stored),
	}
	if kind == kindRelease && x.prefers(r.Author) {
		markPreferred(doc, kind, Repo{r.Author, r.Repo})
	}
	sortKey{x.prefers(r.Author), x.standing(r)}.put(doc, len(r.Repo))
	return doc, nil
}

// platformTerms returns each platform with and without its variant, so that linux/arm64 finds linux/arm64/v8.
func platformTerms(platforms []string) []string {
	var terms []string
	for _, p := range platforms {
		parts := strings.Split(p, "/")
		for n := min(2, len(parts)); n <= len(parts); n++ {
			terms = append(terms, strings.Join(parts[:n], "/"))
		}
	}
	slices.Sort(terms)
	return slices.Compact(terms)
}

func labelTerms(labels map[string]string) []string {
	var terms []string
	for k, v := range labels {
		terms = append(terms, k, k+"="+v)
	}
	slices.Sort(terms)
	return terms
}

// Length limits of indexed prefixes, in characters. Indexing prefixes instead of scanning the term dictionary makes a
// prefix search as cheap as a word search, even if someone floods the dictionary.
const (
	minPrefix = 2
	maxPrefix = 24
)

// Markers for indexed prefixes. They distinguish a prefix of a whole repository name from a prefix of one word in it.
const (
	namePrefixMark = "^"
	wordPrefixMark = "~" // also for the end of a word
	textPartMark   = "+" // a part of a word in the title or description
)

func prefixTerms(repo, base string) []string {
	var terms []string
	add := func(mark, s string) {
		n := 0
		for i := range s {
			if n >= minPrefix {
				terms = append(terms, mark+s[:i])
			}
			if n++; n > maxPrefix {
				return
			}
		}
		terms = append(terms, mark+s)
	}
	add(namePrefixMark, phraseTerm(repo))
	add(namePrefixMark, phraseTerm(base))
	for _, w := range splitWords(repo) {
		add(wordPrefixMark, w)
	}
	slices.Sort(terms)
	return slices.Compact(terms)
}

// maxWord is the length in bytes at which words are truncated.
const maxWord = 64

// splitWords splits s into lower-case runs of letters and digits. Each Han or kana character is a word.
func splitWords(s string) []string {
	var out []string
	var word []rune
	flush := func() {
		if len(word) > 0 {
			out = append(out, truncateWord(string(word)))
			word = word[:0]
		}
	}
	for _, r := range strings.ToLower(s) {
		switch {
		case unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana):
			flush()
			out = append(out, string(r))
		case unicode.IsLetter(r), unicode.IsNumber(r), unicode.IsMark(r):
			word = append(word, r)
		default:
			flush()
		}
	}
	flush()
	return out
}

// truncateWord shortens a word to maxWord bytes of whole characters.
func truncateWord(s string) string {
	if len(s) <= maxWord {
		return s
	}
	n := maxWord
	for !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

// nameTerm returns a name without its punctuation.
func nameTerm(name string) string { return compound(splitWords(name)) }

// phraseTerm joins the words of s into a single term.
func phraseTerm(s string) string { return joinWords(splitWords(s)) }

func joinWords(ws []string) string { return strings.Join(ws, ".") }

// distinctWords returns the unique words of texts, joined by spaces.
func distinctWords(texts ...string) string {
	var ws []string
	for _, s := range texts {
		ws = append(ws, splitWords(s)...)
	}
	slices.Sort(ws)
	return strings.Join(slices.Compact(ws), " ")
}
