package index

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/ledger"
)

// Bounds of a query.
const (
	MaxText   = 512  // maximum length of the query text, in bytes
	MaxWords  = 16   // maximum number of search words
	MaxLabels = 16   // maximum number of label filters
	MaxWindow = 1000 // upper bound of Offset + Limit

	defaultLimit = 25
	maxLabel     = ledger.MaxLabelKey + ledger.MaxLabelValue // maximum bytes in a label filter's key and value
)

// Query describes a search. Results must match all fields that are set. Text may contain further filters; see [Parse].
type Query struct {
	Text     string
	Author   string            // id of the author to match; the caller resolves aliases
	Repo     string            // the exact repository
	Tag      string            // the exact tag
	Line     bool              // in a repository without Tag, its versions match: 17 finds 17.6
	Platform string            // os/arch[/variant] to match; without a variant, all variants match
	Labels   map[string]string // labels that must match exactly; an empty value matches any value
	Digest   string            // digest of the root manifest or index
	Infohash string            // infohash of the image's torrent, as 40 lower-case hex digits
	Authors  []ledger.AuthorID // if not nil, only releases by these authors
	Among    *Among            // if not nil, only these images
	Group    bool              // one hit for each repository; see [Index.Search]
	Limit    int               // maximum number of results; 0 means 25
	Offset   int               // number of results to skip
	// NamedAuthor is the author whom the first word of Text, up to a slash, stands for. Unlike Author, it is no filter:
	// her images that match the rest of Text come first.
	NamedAuthor ledger.AuthorID
}

// Among restricts a search to a set of images.
type Among struct {
	Infohashes []string // infohashes of releases
	Names      []string // names of images from other registries, as HOST/REPO:TAG
}

// Parse parses a search string of space-separated words. These forms are filters:
//
//	author:ID              an author ID, or a petname for the caller to resolve
//	platform:OS/ARCH       a platform
//	label:KEY=VALUE        a label; label:KEY matches any value
//	repo:NAME tag:TAG      an exact repository or tag
//	NAME:TAG               the search word NAME and a tag; in a grouped search, it implies [Query.Line]
//	ID/NAME                an author ID and the search word NAME
//	sha256:… sha512:…      a digest
//	magnet:?xt=urn:btih:…  an infohash; so are 40 hex digits
//
// All other words are search terms. Parse returns ErrBadQuery if text exceeds MaxText, is not UTF-8, or has an empty
// filter or conflicting filters.
func Parse(text string) (Query, error) {
	var q Query
	if len(text) > MaxText {
		return q, fmt.Errorf("%w: longer than %d bytes", ErrBadQuery, MaxText)
	}
	if !utf8.ValidString(text) {
		return q, fmt.Errorf("%w: not UTF-8", ErrBadQuery)
	}
	var rest []string
	for _, w := range strings.Fields(text) {
		word, err := q.parseWord(w)
		if err != nil {
			return Query{}, err
		}
		if word != "" {
			rest = append(rest, word)
		}
	}
	q.Text = strings.Join(rest, " ")
	return q, nil
}

// tagRegexp matches a tag as defined by the OCI distribution specification.
var tagRegexp = lazyregexp.New(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,127}$`)

// parseWord parses w, one word of a search string. It stores any filter in w, such as tag:1.0, in q. rest is the part
// of w that remains to be searched for as text.
func (q *Query) parseWord(w string) (rest string, err error) {
	if ih, ok := infohash(w); ok {
		return "", setOnce(&q.Infohash, "infohash", ih)
	}
	if d, err := digest.Parse(w); err == nil {
		return "", setOnce(&q.Digest, "digest", d.String())
	}
	if _, err := ledger.ParseAuthorID(w); err == nil {
		return "", setOnce(&q.Author, "author", w)
	}
	if author, name, ok := strings.Cut(w, "/"); ok {
		if _, err := ledger.ParseAuthorID(author); err == nil {
			if err := setOnce(&q.Author, "author", author); err != nil {
				return "", err
			}
			return q.parseWord(name)
		}
	}
	key, value, ok := strings.Cut(w, ":")
	if !ok {
		return w, nil
	}
	switch key {
	case "author":
		return "", setOnce(&q.Author, key, value)
	case "platform":
		return "", setOnce(&q.Platform, key, strings.ToLower(value))
	case "repo":
		return "", setOnce(&q.Repo, key, value)
	case "tag":
		return "", setOnce(&q.Tag, key, value)
	case "label":
		return "", q.label(value)
	}
	if i := strings.LastIndexByte(w, ':'); strings.Contains(w[len(key):i], "/") { // the first colon begins a port
		key, value = w[:i], w[i+1:]
	}
	if len(splitWords(key)) > 0 && tagRegexp().MatchString(value) {
		return key, setOnce(&q.Tag, "tag", value)
	}
	return w, nil
}

func (q *Query) label(s string) error {
	key, value, _ := strings.Cut(s, "=")
	if key == "" {
		return fmt.Errorf("%w: label: without a key", ErrBadQuery)
	}
	if was, ok := q.Labels[key]; ok && was != value {
		return fmt.Errorf("%w: label %q has two values", ErrBadQuery, key)
	}
	if q.Labels == nil {
		q.Labels = map[string]string{}
	}
	q.Labels[key] = value
	return nil
}

// setOnce stores value in *field, the search filter called name. It fails if value is empty or conflicts with an
// earlier value.
func setOnce(field *string, name, value string) error {
	switch {
	case value == "":
		return fmt.Errorf("%w: empty %s", ErrBadQuery, name)
	case *field != "" && *field != value:
		return fmt.Errorf("%w: %s is given twice: %q and %q", ErrBadQuery, name, *field, value)
	}
	*field = value
	return nil
}

// infohash extracts the infohash from a magnet link or from 40 hex digits.
func infohash(w string) (string, bool) {
	if link, ok := strings.CutPrefix(w, "magnet:?"); ok {
		for part := range strings.SplitSeq(link, "&") {
			if ih, ok := strings.CutPrefix(part, "xt=urn:btih:"); ok {
				w = ih
			}
		}
	}
	w = strings.ToLower(w)
	return w, len(w) == 40 && strings.Trim(w, "0123456789abcdef") == ""
}

// read merges the filters in q.Text into q, validates it, and returns it with the search words.
func (q Query) read() (Query, []string, error) {
	typed, err := Parse(q.Text)
	if err != nil {
		return q, nil, err
	}
	if q.Group && q.Tag == "" && !slices.Contains(strings.Fields(q.Text), "tag:"+typed.Tag) {
		q.Line = true
	}
	q.Text = typed.Text
	for _, f := range []struct {
		name  string
		field *string
		typed string
	}{
		{"author", &q.Author, typed.Author}, {"repo", &q.Repo, typed.Repo}, {"tag", &q.Tag, typed.Tag},
		{"platform", &q.Platform, typed.Platform}, {"digest", &q.Digest, typed.Digest},
		{"infohash", &q.Infohash, typed.Infohash},
	} {
		if f.typed != "" {
			if err := setOnce(f.field, f.name, f.typed); err != nil {
				return q, nil, err
			}
		}
	}
	q.Labels = maps.Clone(q.Labels)
	for k, v := range typed.Labels {
		if err := q.label(k + "=" + v); err != nil {
			return q, nil, err
		}
	}
	if q.Limit == 0 {
		q.Limit = defaultLimit
	}
	ws := splitWords(q.Text)
	return q, ws, q.check(ws)
}

func (q Query) check(ws []string) error {
	for _, s := range []string{q.Author, q.Repo, q.Tag, q.Platform, q.Digest, q.Infohash} {
		if len(s) > MaxText {
			return fmt.Errorf("%w: filter longer than %d bytes", ErrBadQuery, MaxText)
		}
	}
	for k, v := range q.Labels {
		if len(k)+len(v) > maxLabel {
			return fmt.Errorf("%w: label longer than %d bytes", ErrBadQuery, maxLabel)
		}
	}
	switch {
	case q.Limit < 0, q.Offset < 0:
		return fmt.Errorf("%w: negative limit or offset", ErrBadQuery)
	case q.Limit > MaxWindow || q.Offset > MaxWindow || q.Offset+q.Limit > MaxWindow:
		return fmt.Errorf("%w: only the first %d results are available", ErrBadQuery, MaxWindow)
	case len(q.Labels) > MaxLabels:
		return fmt.Errorf("%w: more than %d labels", ErrBadQuery, MaxLabels)
	case len(ws) > MaxWords:
		return fmt.Errorf("%w: more than %d words", ErrBadQuery, MaxWords)
	case len(ws) == 0 && q.Text != "":
		return fmt.Errorf("%w: no letter or digit in %q", ErrBadQuery, q.Text)
	}
	return nil
}
