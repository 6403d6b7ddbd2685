package image

import (
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// DefaultTag is the tag of a reference that gives neither tag nor digest.
const DefaultTag = "latest"

const (
	maxName      = 255                         // maximum length of author/repo in bytes, which is the registries' limit
	maxReference = maxName + 1 + 128 + 1 + 135 // maximum length of a reference with a tag and a sha512 digest
)

// Patterns for the parts of a reference. RE2 matches any input in linear time.
var (
	authorRegexp = lazyregexp.New(`^[a-z0-9][a-z0-9._-]{0,63}$`)
	repoRegexp   = lazyregexp.New(`^[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*(/[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*)*$`)
	tagRegexp    = lazyregexp.New(`^[a-zA-Z0-9_][a-zA-Z0-9._-]{0,127}$`)
)

// Ref is a parsed reference. Tag is empty only when Digest is set.
type Ref struct {
	Author string // the image's publisher: "me", a local alias, or an author ID
	Repo   string // repository name without the author; may contain slashes
	Tag    string
	Digest digest.Digest // sha256 or sha512; if set, the image must have this digest
}

// ParseRef parses author/repo[:tag][@digest] and fills in [DefaultTag]. Its
// errors wrap [ErrBadReference].
func ParseRef(s string) (Ref, error) {
	if len(s) > maxReference {
		return Ref{}, fmt.Errorf("%w: longer than %d bytes", ErrBadReference, maxReference)
	}
	bad := func(why string) (Ref, error) {
		if usual := syntaxHint(s); usual != "" {
			why = usual
		}
		return Ref{}, fmt.Errorf("%w %q: %s", ErrBadReference, s, why)
	}
	var r Ref
	rest, dig, pinned := strings.Cut(s, "@")
	if pinned {
		r.Digest = digest.Digest(dig)
		if err := CheckDigest(r.Digest); err != nil {
			return bad("not a sha256 or sha512 digest after @")
		}
	}
	author, rest, ok := strings.Cut(rest, "/")
	if !ok {
		return bad("no author; write me/NAME or AUTHOR/NAME")
	}
	repo, tag, tagged := strings.Cut(rest, ":")
	switch {
	case !authorRegexp().MatchString(author):
		return bad("an author is lower-case letters, digits and ._- (at most 64)")
	case !repoRegexp().MatchString(repo):
		return bad("a name is lower-case words joined by . _ - or /")
	case len(author)+1+len(repo) > maxName:
		return bad(fmt.Sprintf("author and name are longer than %d bytes", maxName))
	case tagged && !tagRegexp().MatchString(tag):
		return bad("a tag is letters, digits and ._- (at most 128)")
	case !tagged && !pinned:
		tag = DefaultTag
	}
	r.Author, r.Repo, r.Tag = author, repo, tag
	return r, nil
}

// Name returns author/repo.
func (r Ref) Name() string { return r.Author + "/" + r.Repo }

// String returns the reference as [ParseRef] reads it.
func (r Ref) String() string {
	s := r.Name()
	if r.Tag != "" {
		s += ":" + r.Tag
	}
	if r.Digest != "" {
		s += "@" + string(r.Digest)
	}
	return s
}
