package upstream

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/internal/login"
)

// endpoint is where the images of a name are asked for:
//
//	SCHEME://HOST/BASE/v2/PREFIX/REPO/manifests/TAG
type endpoint struct {
	scheme string // "": as the host has it
	host   string // host[:port]
	base   string // with a slash before it, or ""
	prefix string // with a slash after it, or ""
}

var (
	baseRegexp = lazyregexp.New(`^[A-Za-z0-9_~-][A-Za-z0-9._~-]*(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)*$`)
	// artifactory is its repository path method
	// (https://jfrog.com/help/r/jfrog-artifactory-documentation/get-started-with-docker).
	artifactory = lazyregexp.New(`^((?:[^/]+/)*api/docker/[^/]+)(?:/(.*))?$`)
)

// parseEndpoint reads what is asked in place of a registry: [SCHEME://]HOST[:PORT][/PATH].
// The path stands before the repository, as mirrors for several registries have it:
//
//	harbor.example/hub                              Harbor, a proxy cache project
//	ID.dkr.ecr.eu-west-1.amazonaws.com/docker-hub   Amazon ECR, a pull through cache rule
//	company.jfrog.io/docker-remote                  Artifactory, a remote repository
//	https://harbor.example/v2/hub                   the same, as hosts.toml of containerd has it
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

// registryName reads the name of a registry as people write it: https://index.docker.io/v1/
// is docker.io.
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

// Validate tells what in Instead and Insecure cannot work. The node itself, host:port,
// has what registries have by asking them: it cannot stand for one.
func (c Config) Validate(node ...string) error {
	var errs []error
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

// isAt tells whether a place is a registry of other registries' names that listens at
// host:port. Other names of it are its own.
func (p endpoint) isAt(listener string) bool {
	first, _, _ := strings.Cut(p.prefix, "/")
	_, port, err := net.SplitHostPort(listener)
	_, asked, askedErr := net.SplitHostPort(p.host)
	return err == nil && askedErr == nil && port == asked && isLoopback(p.host) && (first == "" || IsHost(first))
}

// parseNet reads a network, as Docker's insecure-registries has it: 10.0.0.0/8.
func parseNet(s string) (netip.Prefix, error) { return netip.ParsePrefix(strings.TrimSpace(s)) }

// endpointOf is where a name is asked for, and whether that is in place of its registry.
func (c *Client) endpointOf(ref Ref) (p endpoint, mirrored bool, err error) {
	host := ref.Host
	if ref.isHub() {
		host = "docker.io"
	}
	for name, value := range c.cfg.Instead {
		if n, err := registryName(name); err == nil && n == host {
			p, err = parseEndpoint(value)
			return p, true, err
		}
	}
	return endpoint{host: ref.apiHost()}, false, nil
}

// isInsecure tells whether a registry may be asked over plain HTTP, and whatever
// certificate it has.
func (c *Client) isInsecure(host string) bool {
	if isLoopback(host) {
		return true
	}
	return slices.ContainsFunc(c.cfg.Insecure, func(s string) bool {
		if in, err := parseNet(s); err == nil {
			a, err := netip.ParseAddr(bareHost(host))
			return err == nil && in.Contains(a)
		}
		name, err := registryName(s)
		return err == nil && name == host
	})
}

// credentials are what a registry, and others that it leads to, want to be shown.
func (c *Client) credentials(host string, plain bool) *login.Authorizer {
	cfg := login.Config{Registry: host, AllowHTTP: func(h string) bool { return plain && h == host || c.isInsecure(h) }, Now: c.cfg.Now, Secrets: c.cfg.Logins}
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

// IsNamed reports whether a host is a registry without asking it: Docker Hub, or one that the settings name.
func (c *Client) IsNamed(host string) bool {
	ref := Ref{Host: host}
	_, mirrored, _ := c.endpointOf(ref)
	return mirrored || ref.isHub() || c.isInsecure(host)
}
