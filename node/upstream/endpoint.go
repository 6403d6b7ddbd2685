package upstream

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

// endpoint is the location of a registry's or mirror's API:
//
//	SCHEME://HOST/BASE/v2/PREFIX/REPO/manifests/TAG
type endpoint struct {
	scheme string // "" to detect the scheme
	host   string // host[:port]
	base   string // URL path before /v2/; empty, or with a leading slash
	prefix string // prepended to repository names; empty, or with a trailing slash

	entry    *machine.Host // the endpoint's settings in the machine's certs.d, or nil
	ns       string        // the registry that a host in hosts.toml stands in for, sent as ?ns=
	optional bool          // another endpoint is asked if this one fails

	isPassedOnMirror bool // see Client.markedRouteOf
}

// settings returns p's settings in the machine's certs.d, or the defaults.
func (p endpoint) settings() machine.Host {
	if p.entry == nil {
		return machine.Host{Pull: true, Resolve: true}
	}
	return *p.entry
}

// path returns the URL path and query for /v2/<repo>/<kind>/<what> at p.
func (p endpoint) path(repo, kind, what string) string {
	root := p.base + "/v2/" + p.prefix
	if u := p.settings().URL; u != nil {
		root = u.Path + "/"
	}
	path := root + p.settings().Repository(repo) + "/" + kind + "/" + what
	switch {
	case p.ns == "":
		return path
	case strings.Contains(what, "?"):
		return path + "&ns=" + url.QueryEscape(p.ns)
	}
	return path + "?ns=" + url.QueryEscape(p.ns)
}

var (
	baseRegexp = lazyregexp.New(`^[A-Za-z0-9_~-][A-Za-z0-9._~-]*(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)*$`)
	// artifactory matches URL paths of JFrog Artifactory's "repository path" method
	// (https://jfrog.com/help/r/jfrog-artifactory-documentation/get-started-with-docker).
	artifactory = lazyregexp.New(`^((?:[^/]+/)*api/docker/[^/]+)(?:/(.*))?$`)
)

// parseEndpoint parses a mirror's address: [SCHEME://]HOST[:PORT][/PATH]. The path is prepended to repository names,
// as mirrors of several registries require:
//
//	harbor.example/hub                              Harbor, a proxy cache project
//	ID.dkr.ecr.eu-west-1.amazonaws.com/docker-hub   Amazon ECR, a pull through cache rule
//	company.jfrog.io/docker-remote                  Artifactory, a remote repository
//	https://harbor.example/v2/hub                   Harbor, in the form of containerd's hosts.toml
func parseEndpoint(s string) (endpoint, error) {
	bad := func(why string) (endpoint, error) { return endpoint{}, fmt.Errorf("%.300q: %s", s, why) }
	scheme, rest, ok := strings.Cut(strings.TrimSpace(s), "://")
	if !ok {
		scheme, rest = "", scheme
	}
	scheme = strings.ToLower(scheme)
	host, path, _ := strings.Cut(rest, "/")
	host, path = strings.ToLower(host), strings.Trim(path, "/")
	switch {
	case scheme != "" && scheme != "https" && scheme != "http":
		return bad("the address of a registry begins with https:// or http://")
	case strings.Contains(host, "@"):
		return bad("do not write a password here: save it with docker login")
	case !hostRegexp().MatchString(host):
		return bad("use HOST[:PORT][/PATH]")
	}
	p := endpoint{scheme: scheme, host: Ref{Host: host}.apiHost(), prefix: path}
	if before, after, ok := strings.Cut("/"+path+"/", "/v2/"); ok {
		p.base, p.prefix = strings.Trim(before, "/"), strings.Trim(after, "/")
	} else if m := artifactory().FindStringSubmatch(path); m != nil {
		p.base, p.prefix = m[1], m[2]
	}
	switch {
	case p.base != "" && !baseRegexp().MatchString(p.base):
		return bad("its path has characters that are not allowed")
	case p.prefix != "" && !repoRegexp().MatchString(p.prefix):
		return bad("its path must be lower-case words joined by . _ - or /, as in the names of repositories")
	}
	if p.base != "" {
		p.base = "/" + p.base
	}
	if p.prefix != "" {
		p.prefix += "/"
	}
	return p, nil
}

// registryName normalizes a registry name from the user. For example, https://index.docker.io/v1/ becomes docker.io.
func registryName(s string) (string, error) {
	name := strings.ToLower(strings.TrimSpace(s))
	if _, after, ok := strings.Cut(name, "://"); ok {
		name = after
	}
	host, path, _ := strings.Cut(name, "/")
	switch path = strings.Trim(path, "/"); {
	case !hostRegexp().MatchString(host) || !IsHost(host):
		return "", fmt.Errorf("%.300q is not a registry: use HOST[:PORT]", s)
	case path != "" && path != "v1" && path != "v2":
		return "", fmt.Errorf("%.300q is a repository: use only the registry, %s", s, host)
	}
	if (Ref{Host: host}).isHub() {
		host = "docker.io"
	}
	return host, nil
}

// Validate checks Instead, Insecure and PrivateHosts. node lists the node's own listeners as host:port. They cannot be
// mirrors, because the node would query itself in a loop.
func (c Config) Validate(node ...string) error {
	_, err := parsePrivateHosts(c.PrivateHosts)
	errs := []error{err}
	for name, value := range c.Instead {
		if _, err := registryName(name); err != nil {
			errs = append(errs, fmt.Errorf("instead: %w", err))
		}
		p, err := parseEndpoint(value)
		if err == nil && slices.ContainsFunc(node, p.isAt) {
			err = fmt.Errorf("%q is this node itself, which would then ask itself forever", value)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("instead of %s: %w", name, err))
		}
	}
	for _, s := range c.Insecure {
		if _, err := parseNet(s); err == nil {
			continue
		}
		if _, err := registryName(s); err != nil {
			errs = append(errs, fmt.Errorf("insecure: %w", err))
		}
	}
	return errors.Join(errs...)
}

// isAt reports whether the mirror address p points back at this node's own pull-through cache on listener (host:port),
// which would cause a request loop. It is false if p's path prefix selects repositories that the node hosts itself.
func (p endpoint) isAt(listener string) bool {
	first, _, _ := strings.Cut(p.prefix, "/")
	_, port, err := net.SplitHostPort(listener)
	_, asked, askedErr := net.SplitHostPort(p.host)
	return err == nil && askedErr == nil && port == asked && isLoopback(p.host) && (first == "" || IsHost(first))
}

// parseNet parses a CIDR range such as 10.0.0.0/8, as in Docker's insecure-registries.
func parseNet(s string) (netip.Prefix, error) { return netip.ParsePrefix(strings.TrimSpace(s)) }

// endpointOf returns the endpoint for ref, and reports whether it is a mirror from Config.Instead. It ignores
// the machine's hosts.toml; see routeOf.
func (c *Client) endpointOf(ref Ref) (p endpoint, mirrored bool, err error) {
	for name, value := range c.cfg.Instead {
		if n, err := registryName(name); err == nil && n == ref.registry() {
			p, err = parseEndpoint(value)
			return p, true, err
		}
	}
	return endpoint{host: ref.apiHost()}, false, nil
}

// isInsecure reports whether host may use plain HTTP or an unverified certificate.
func (c *Client) isInsecure(host string) bool { return isLoopback(host) || c.isListedInsecure(host) }

// isInsecureWith is isInsecure for a host with the given settings. containerd verifies the hosts that a hosts.toml
// names even on loopback.
func (c *Client) isInsecureWith(host string, settings machine.Host) bool {
	return (settings.URL == nil && isLoopback(host)) || c.isListedInsecure(host)
}

// isListedInsecure reports whether Config.Insecure covers host.
func (c *Client) isListedInsecure(host string) bool {
	return slices.ContainsFunc(c.cfg.Insecure, func(s string) bool {
		if in, err := parseNet(s); err == nil {
			a, err := netip.ParseAddr(bareHost(host))
			return err == nil && in.Contains(a)
		}
		name, err := registryName(s)
		return err == nil && name == host
	})
}

// credentials returns the Authorizer for requests to a registry and its redirect targets. plain allows credentials to
// be sent to host over HTTP.
func (c *Client) credentials(host string, plain bool) *login.Authorizer {
	cfg := login.Config{Registry: host, AllowHTTP: func(h string) bool { return (plain && h == host) || c.isInsecure(h) }, Now: c.cfg.Now, Secrets: c.cfg.Logins}
	if c.cfg.Credentials != nil {
		cfg.Secrets = func(host, _ string) ([]login.Secret, error) {
			if user, password := c.cfg.Credentials(host); user+password != "" {
				return []login.Secret{login.NewSecret(user, password)}, nil
			}
			return nil, nil
		}
	}
	return login.New(cfg)
}

// IsNamed reports whether host is known to be a registry without contacting it: it is Docker Hub, on loopback, or
// named in the configuration.
func (c *Client) IsNamed(host string) bool {
	ref := Ref{Host: host}
	_, mirrored, _ := c.endpointOf(ref)
	return mirrored || ref.isHub() || c.isInsecure(host)
}
