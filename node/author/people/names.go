package people

import (
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Names resolves user-written image names to canonical repository names.
type Names struct {
	// Author resolves the first component of an image name, such as an alias, to an author id.
	Author func(first string) (ledger.AuthorID, bool)
	// Here reports whether a host[:port] is this node's registry. It may be nil.
	Here func(host string) bool
}

// Repository returns the canonical repository name, such as AUTHOR-ID/app, or docker.io/library/debian for debian. Any
// tag or digest is ignored.
func (n Names) Repository(name string) (string, error) {
	name, _, _ = strings.Cut(image.Meant(name), "@")
	if i := strings.LastIndexByte(name, ':'); i > strings.LastIndexByte(name, '/') && i > 0 {
		name = name[:i]
	}
	root, path, err := n.split(name)
	switch {
	case err != nil:
		return "", err
	case path == "":
		return "", fmt.Errorf("%w: %.200q is not an image; %s/* covers all images there", api.ErrBadName, name, root)
	}
	return joinName(root, path), nil
}

const dockerHub = "docker.io"

// joinName joins an author id or registry with a path, adding "library/" for Docker Hub's official images.
func joinName(root, path string) string {
	if root == dockerHub && !strings.Contains(path, "/") {
		path = "library/" + path
	}
	return root + "/" + path
}

// split splits name into its root, which is an author id or a registry host, and the remaining path.
func (n Names) split(name string) (root, path string, err error) {
	bad := func(why string) (string, string, error) {
		return "", "", fmt.Errorf("%w: %.200q: %s", api.ErrBadName, name, why)
	}
	first, rest, more := strings.Cut(strings.TrimSuffix(name, "/"), "/")
	if id, ok := n.author(first); ok {
		if _, err := image.ParseRef(string(id) + "/" + rest); more && err != nil {
			return bad("it is not the name of an image")
		}
		return string(id), rest, nil
	}
	host := strings.ToLower(first)
	switch {
	case more && n.Here != nil && upstream.IsHost(host) && n.Here(host):
		return n.split(rest)
	case !more && !upstream.IsHost(host):
		first, rest = dockerHub, first
	case !upstream.IsHost(host):
		return bad(unknownAuthorHint(first))
	}
	if rest == "" {
		rest = "all"
		defer func() { path = "" }()
	}
	ref, err := upstream.ParseRef(strings.ToLower(first) + "/" + rest)
	if err != nil || ref.Tag != "" {
		return bad("it is not a repository name")
	}
	if why := webOnlyHosts[ref.Host]; why != "" {
		return bad(why)
	}
	root, _, _ = strings.Cut(ref.Repository(), "/")
	return root, rest, nil
}

// unknownAuthorHint returns advice for a name whose first component is neither a known author nor a host.
func unknownAuthorHint(first string) string {
	return fmt.Sprintf("this node knows no author %s; Docker Hub's images are %s/%s/…, and dockchain "+
		"trust add or dockchain alias add gives an author a name", first, dockerHub, first)
}

func (n Names) author(first string) (ledger.AuthorID, bool) {
	if id, err := ledger.ParseAuthorID(first); err == nil {
		return id, true
	}
	if n.Author == nil {
		return "", false
	}
	return n.Author(first)
}

// pattern matches the repositories that a rule applies to.
type pattern struct {
	name     string // a repository, or a prefix if wildcard is set
	wildcard bool
}

// namespacePages maps the URLs of registries' user and organization pages to rule patterns.
var namespacePages = []struct {
	address func() *regexp.Regexp
	name    string
}{
	{lazyregexp.New(`^hub\.docker\.com/(?:u|orgs)/([^/?#]+).*$`), "docker.io/$1/*"},
	{lazyregexp.New(`^hub\.docker\.com/([a-z0-9]+/)?\*?$`), "docker.io/$1*"},
	{lazyregexp.New(`^quay\.io/(?:organization|user|repository)/([^/?#]+)(?:[/?#].*)?$`), "quay.io/$1/*"},
	{lazyregexp.New(`^github\.com/(?:orgs|users)/([^/?#]+)/packages.*$`), "ghcr.io/$1/*"},
	{lazyregexp.New(`^github\.com/([^/?#]+)/?\?(?:.*&)?tab=packages.*$`), "ghcr.io/$1/*"},
}

// webOnlyHosts maps websites that list images, but are not registries, to a hint.
var webOnlyHosts = map[string]string{
	"hub.docker.com":         "it shows Docker Hub's images, whose names begin with docker.io/",
	"github.com":             "GitHub's images have names that begin with ghcr.io/",
	"gallery.ecr.aws":        "it shows images whose names begin with public.ecr.aws/",
	"console.aws.amazon.com": "use the name that you give to docker pull",
}

// normalizePattern converts user input to NAME or PREFIX/*. It also accepts the URL of a registry's web page, and
// treats a trailing slash as /*.
func normalizePattern(text string) string {
	text = image.Meant(text)
	for _, g := range namespacePages {
		if name := g.address().ReplaceAllString(text, g.name); name != text {
			return name
		}
	}
	if bare := strings.TrimRight(text, "/"); bare != text && bare != "" {
		return bare + "/*"
	}
	return text
}

// Covers describes the images that a pattern matches, as in "all tags of docker.io/library/debian".
func Covers(images string) string {
	images = normalizePattern(images)
	base, below := strings.CutSuffix(images, "/*")
	switch name, err := (Names{}).Repository(images); {
	case images == "*":
		return "all images"
	case below:
		return "all images whose names begin with " + base + "/"
	case err == nil:
		return "all tags of " + name
	}
	return "all tags of " + images
}

// pattern parses a rule's normalized image pattern: a repository name, PREFIX/*, or "*" for all images.
func (n Names) pattern(text string) (pattern, error) {
	base, below := strings.CutSuffix(text, "/*")
	switch {
	case text == "*":
		return pattern{wildcard: true}, nil
	case base == "":
		return pattern{}, fmt.Errorf("%w: %q: use the name of an image, such as debian, or * for all", api.ErrBadName, text)
	}
	if strings.ContainsAny(base, "*?@") {
		return pattern{}, fmt.Errorf("%w: %.200q: a rule covers one name or, with /* at its end, all names below it", api.ErrBadName, text)
	}
	if i := strings.LastIndexByte(base, ':'); i > strings.LastIndexByte(base, '/') && strings.Contains(base, "/") {
		return pattern{}, fmt.Errorf("%w: %.200q: a rule covers all tags of a name; leave out %s", api.ErrBadName, text, base[i:])
	}
	root, path, err := n.split(base)
	if err != nil {
		return pattern{}, err
	}
	switch {
	case below && path == "":
		return pattern{root + "/", true}, nil
	case below && root == dockerHub && !strings.ContainsAny(base, "./"):
		return pattern{}, fmt.Errorf("%w: %.200q: %s", api.ErrBadName, text, unknownAuthorHint(base))
	case below:
		return pattern{root + "/" + path + "/", true}, nil
	case path == "":
		return pattern{}, fmt.Errorf("%w: %.200q is not an image; %s/* covers all images there", api.ErrBadName, text, base)
	}
	return pattern{joinName(root, path), false}, nil
}

// matches reports whether p covers repository. A pattern such as localhost:PORT/AUTHOR-ID/… also matches without the
// host: it names a node's own registry, whose port may differ between machines.
func (p pattern) matches(repository string) bool {
	if p.covers(p.name, repository) {
		return true
	}
	host, rest, _ := strings.Cut(p.name, "/")
	author, _, _ := strings.Cut(rest, "/")
	if !isLoopback(host) {
		return false
	}
	_, err := ledger.ParseAuthorID(author)
	return err == nil && p.covers(rest, repository)
}

func (p pattern) covers(name, repository string) bool {
	return repository == name || (p.wildcard && strings.HasPrefix(repository, name))
}

func isLoopback(host string) bool {
	host = (&url.URL{Host: host}).Hostname()
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && ip.IsLoopback())
}

// outranks reports whether p takes precedence over q. The longer name wins; at equal length, an exact name beats a
// wildcard.
func (p pattern) outranks(q pattern) bool {
	return len(p.name) > len(q.name) || (len(p.name) == len(q.name) && !p.wildcard)
}
