package image

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/typed"
)

var (
	// commandRegexp is what stands before a name that was copied with its command line.
	commandRegexp = lazyregexp.New(`^(?:[$#] ?|sudo )*(?:docker|podman|nerdctl|crictl|dockchain) (?:image )?(?:pull|run|fetch|verify|show) `)
	schemeRegexp  = lazyregexp.New(`^(?i:https?|docker|oci)://?`)
	// digestHexRegexp are those of a digest, as programs print them: with the algorithm or without,
	// in capitals, or the first ones alone.
	digestHexRegexp = lazyregexp.New(`^(?:(sha256|sha512)[:-])?([0-9a-f]{7,128})$`)
	// colonDigestRegexp is a digest where a tag belongs.
	colonDigestRegexp = lazyregexp.New(`:(?i:(sha256|sha512):)`)
)

// registryPages are those on which registries show an image, and the names of these.
var registryPages = []struct {
	address func() *regexp.Regexp
	name    string
}{
	{lazyregexp.New(`^(?i:(?:https?://)?hub\.docker\.com)/_/([^/?#]+).*$`), "docker.io/library/$1"},
	{lazyregexp.New(`^(?i:(?:https?://)?hub\.docker\.com)/(?:r|layers|repository/docker)/([^/?#]+/[^/?#]+).*$`), "docker.io/$1"},
	{lazyregexp.New(`^(?i:(?:https?://)?quay\.io)/repository/([^/?#]+/[^/?#]+).*$`), "quay.io/$1"},
	{lazyregexp.New(`^(?i:(?:https?://)?github\.com)/(?:orgs|users)/([^/?#]+)/packages/container/(?:package/)?([^/?#]+).*$`), "ghcr.io/$1/$2"},
	{lazyregexp.New(`^(?i:(?:https?://)?github\.com)/([^/?#]+)/[^/?#]+/pkgs/container/([^/?#]+).*$`), "ghcr.io/$1/$2"},
	{lazyregexp.New(`^(?i:(?:https?://)?gallery\.ecr\.aws)/([^/?#]+/[^?#]+?)/?(?:[?#].*)?$`), "public.ecr.aws/$1"},
}

// nameFromPageURL writes the address of such a page as the name of its image.
func nameFromPageURL(s string) string {
	for _, page := range registryPages {
		if name := page.address().ReplaceAllString(s, page.name); name != s {
			return strings.NewReplacer("%2F", "/", "%2f", "/").Replace(name)
		}
	}
	return s
}

// isPageURL tells whether a text may be the address of a page.
func isPageURL(s string) bool {
	host, _, path := strings.Cut(strings.ToLower(s), "/")
	return path && (strings.HasSuffix(host, ":") || slices.Contains([]string{"hub.docker.com", "quay.io", "github.com", "gallery.ecr.aws"}, host))
}

// Meant writes a name that somebody typed or pasted as [ParseRef] wants it, as far as there
// is no doubt: without spaces, quotes, a scheme or docker pull before it, in lower case where
// there is no other, with whole digests as programs write them. What is wrong stays.
func Meant(s string) string {
	s = typed.Word(s)
	if isPageURL(s) {
		s = nameFromPageURL(s)
	}
	s = schemeRegexp().ReplaceAllString(commandRegexp().ReplaceAllString(s, ""), "")
	s = strings.ReplaceAll(s, `\`, "/")
	if !strings.Contains(s, "@") {
		s = colonDigestRegexp().ReplaceAllString(s, "@$1:")
	}
	name, dig, pinned := strings.Cut(s, "@")
	tag := ""
	if i := strings.LastIndexByte(name, ':'); i > strings.LastIndexByte(name, '/') {
		name, tag = name[:i], name[i:]
	}
	s = strings.ToLower(name) + tag
	if !pinned {
		return s
	}
	if d, ok := MeantDigest(dig); ok {
		dig = d.String()
	}
	return s + "@" + dig
}

// MeantDigest reads a whole digest as programs print it: in capitals, and without its
// algorithm.
func MeantDigest(s string) (digest.Digest, bool) {
	m := digestHexRegexp().FindStringSubmatch(strings.ToLower(typed.Word(s)))
	if m == nil {
		return "", false
	}
	if m[1] == "" {
		m[1] = map[int]string{64: "sha256", 128: "sha512"}[len(m[2])]
	}
	d := digest.Digest(m[1] + ":" + m[2])
	return d, CheckDigest(d) == nil
}

// BareDigest reads the digest of an image that somebody names by that alone, or its first digits.
func BareDigest(s string) (begins string, ok bool) {
	m := digestHexRegexp().FindStringSubmatch(strings.ToLower(typed.Word(s)))
	if m == nil || m[1] == "" && len(m[2]) < 64 { // which may be a name
		return "", false
	}
	return cmp.Or(m[1], "sha256") + ":" + m[2], true
}

// ShortDigest takes off a name the first digits of a digest, as docker images shows them:
// "sha256:9a6baf4a709f". Whoever knows which images there are finds the rest.
func ShortDigest(s string) (name, begins string, ok bool) {
	name, dig, pinned := strings.Cut(s, "@")
	m := digestHexRegexp().FindStringSubmatch(strings.ToLower(dig))
	if !pinned || m == nil || len(m[2]) >= 64 || m[1] == "sha512" {
		return s, "", false
	}
	return name, "sha256:" + m[2], true
}

// syntaxHint says what is wrong with a name whose grammar is broken, where it is one of the
// usual things; "" where it is not.
func syntaxHint(s string) string {
	name, _, _ := strings.Cut(s, "@")
	switch {
	case strings.Contains(s, " "):
		return "it contains a space; a tag follows a colon, as in me/NAME:TAG"
	case strings.Contains(name, "+"):
		return fmt.Sprintf("a tag cannot contain +; use _ instead, as helm does: %s", strings.ReplaceAll(name, "+", "_"))
	case strings.HasSuffix(name, "/"):
		return fmt.Sprintf("there is nothing after the slash; write %s", strings.TrimRight(name, "/"))
	case strings.HasSuffix(name, ":"):
		return fmt.Sprintf("there is no tag after the colon; write %s", strings.TrimRight(name, ":"))
	}
	return ""
}
