package upstream

import (
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// Ref is an image in a registry, or, without tag and digest, a repository.
type Ref struct {
	Host   string // host[:port], in lower case
	Repo   string
	Tag    string // empty if Digest is set
	Digest digest.Digest
}

var (
	hostRegexp = lazyregexp.New(`^(([a-z0-9]([a-z0-9-]*[a-z0-9])?)(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$`)
	repoRegexp = lazyregexp.New(`^[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*(/[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*)*$`)
	tagRegexp  = lazyregexp.New(`^[a-zA-Z0-9_][a-zA-Z0-9._-]{0,127}$`)
)

// IsHost reports whether the first component of a name is a registry host: it has a dot or a port, or is localhost.
func IsHost(component string) bool {
	return component == "localhost" || strings.ContainsAny(component, ".:")
}

// ParseRef parses HOST[:PORT]/REPO[:TAG][@DIGEST]. If both a tag and a digest are given, it drops the tag.
func ParseRef(s string) (Ref, error) {
	bad := func(why string) (Ref, error) {
		return Ref{}, fmt.Errorf("%w: %.300q: %s", api.ErrBadRegistryReference, s, why)
	}
	if len(s) > 600 {
		return bad("too long")
	}
	rest, dig, pinned := strings.Cut(s, "@")
	host, path, ok := strings.Cut(rest, "/")
	host = strings.ToLower(host)
	if !ok || !IsHost(host) || !hostRegexp().MatchString(host) {
		return bad("use HOST/REPO[:TAG]")
	}
	repo, tag, tagged := strings.Cut(path, ":")
	r := Ref{Host: host, Repo: repo, Tag: tag}
	switch {
	case len(repo) > 255 || !repoRegexp().MatchString(repo):
		return bad("a repository is lower-case words joined by . _ - or /")
	case tagged && tagRegexp().MatchString(strings.ReplaceAll(tag, "+", "_")) && strings.Contains(tag, "+"):
		return bad("a tag cannot contain +; use _ instead: " + strings.ReplaceAll(tag, "+", "_"))
	case tagged && !tagRegexp().MatchString(tag):
		return bad("a tag is up to 128 letters, digits and ._-")
	}
	if pinned {
		r.Tag, r.Digest = "", digest.Digest(dig)
		if err := image.CheckDigest(r.Digest); err != nil {
			return bad("not a sha256 or sha512 digest after @")
		}
	}
	return r, nil
}

// Name returns HOST/REPO.
func (r Ref) Name() string { return r.Host + "/" + r.Repo }

// Repository returns the canonical HOST/REPO: Docker Hub's hosts become docker.io, its official images get the
// library/ prefix, and port 443 is dropped.
func (r Ref) Repository() string {
	if r.isHub() {
		return "docker.io/" + r.path()
	}
	return strings.TrimSuffix(r.Host, ":443") + "/" + r.Repo
}

// String returns the reference in the format that ParseRef accepts.
func (r Ref) String() string {
	switch {
	case r.Digest != "":
		return r.Name() + "@" + r.Digest.String()
	case r.Tag != "":
		return r.Name() + ":" + r.Tag
	}
	return r.Name()
}

func (r Ref) reference() string {
	if r.Digest != "" {
		return r.Digest.String()
	}
	if r.Tag == "" {
		return image.DefaultTag
	}
	return r.Tag
}

// registry returns the name under which r's registry is configured. All of Docker Hub's hosts are docker.io.
func (r Ref) registry() string {
	if r.isHub() {
		return "docker.io"
	}
	return r.Host
}

// apiHost returns the host of the registry's API. For Docker Hub it differs from the host in image names.
func (r Ref) apiHost() string {
	if r.isHub() {
		return "registry-1.docker.io"
	}
	return r.Host
}

func (r Ref) isHub() bool {
	return login.DockerName(strings.TrimSuffix(r.Host, ":443")) == "index.docker.io"
}

// hubLibrary is the namespace of Docker Hub's official images.
const hubLibrary = "library/"

// path returns the repository for API requests. It adds library/ for Docker Hub's official images.
func (r Ref) path() string {
	if r.isHub() && !strings.Contains(r.Repo, "/") {
		return hubLibrary + r.Repo
	}
	return r.Repo
}

// isLoopback reports whether host[:port] is localhost or a loopback address.
func isLoopback(host string) bool {
	host = bareHost(host)
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && ip.IsLoopback())
}

// bareHost returns host without its port and IPv6 brackets.
func bareHost(host string) string { return (&url.URL{Host: host}).Hostname() }
