package image

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/typed"
)

var (
	// commandRegexp matches a command such as "docker pull " that was pasted along with an image name.
	commandRegexp = lazyregexp.New(`^(?:[$#] ?|sudo )*(?:docker|podman|nerdctl|crictl|dockchain) (?:image )?(?:pull|run|fetch|verify|show) `)
	schemeRegexp  = lazyregexp.New(`^(?i:https?|docker|oci)://?`)
	// digestHexRegexp matches a lower-cased digest or digest prefix, with or without the algorithm.
	digestHexRegexp = lazyregexp.New(`^(?:(sha256|sha512)[:-])?([0-9a-f]{7,128})$`)
	// colonDigestRegexp matches a digest that follows ":" instead of "@".
	colonDigestRegexp = lazyregexp.New(`:(?i:(sha256|sha512):)`)
)

// registryPages maps the URLs of registries' web pages to image names.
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

// nameFromPageURL converts the URL of an image's web page to the image's name. Other input is returned unchanged.
func nameFromPageURL(s string) string {
	for _, page := range registryPages {
		if name := page.address().ReplaceAllString(s, page.name); name != s {
			return strings.NewReplacer("%2F", "/", "%2f", "/").Replace(name)
		}
	}
	return s
}

// isPageURL reports whether s may be the URL of a registry's web page.
func isPageURL(s string) bool {
	host, _, path := strings.Cut(strings.ToLower(s), "/")
	return path && (strings.HasSuffix(host, ":") || slices.Contains([]string{"hub.docker.com", "quay.io", "github.com", "gallery.ecr.aws"}, host))
}

// Meant normalizes a typed or pasted image name for [ParseRef]. It strips spaces, quotes, a URL scheme or a leading
// "docker pull", lower-cases all but the tag, and canonicalizes a full digest. It makes only unambiguous fixes, and
// leaves other mistakes for ParseRef to report.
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

// MeantDigest parses a full digest leniently: it may be in upper case or lack the algorithm.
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

// BareDigest reports whether s is a digest or digest prefix with no image name, and returns it as "alg:hex".
func BareDigest(s string) (begins string, ok bool) {
	m := digestHexRegexp().FindStringSubmatch(strings.ToLower(typed.Word(s)))
	if m == nil || (m[1] == "" && len(m[2]) < 64) { // a short hex string could be a name
		return "", false
	}
	return cmp.Or(m[1], "sha256") + ":" + m[2], true
}

// ShortDigest splits a reference with an abbreviated digest, such as "app@sha256:9a6baf4a709f", at the "@". begins is
// the digest prefix, which the caller must resolve. ok is false if s has no abbreviated digest.
func ShortDigest(s string) (name, begins string, ok bool) {
	name, dig, pinned := strings.Cut(s, "@")
	m := digestHexRegexp().FindStringSubmatch(strings.ToLower(dig))
	if !pinned || m == nil || len(m[2]) >= 64 || m[1] == "sha512" {
		return s, "", false
	}
	return name, "sha256:" + m[2], true
}

// syntaxHint explains a common mistake in the invalid reference s, or returns "".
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
