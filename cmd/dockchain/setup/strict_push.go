package setup

import (
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/hoststoml"
	"github.com/dockchains/dockchain/internal/pushredirect"
)

// pushHost returns where containerd would push images for registry if the dockchain node at the URL node were not
// configured. That is the first [host] table that allows pushes, or else the registry's server. The url is empty for a
// _default configuration without a server, where the image name decides.
func (h hostsConfig) pushHost(registry, node string) hostEntry {
	for _, e := range h.hosts {
		can := stringList(e.settings["capabilities"])
		if e.url != node && (len(can) == 0 || slices.Contains(can, "push")) {
			return e
		}
	}
	server, _ := h.topLevel["server"].(string)
	switch {
	case server != "" && server != node:
	case registry == defaultHostDir:
		server = ""
	case registry == "docker.io":
		server = "https://registry-1.docker.io"
	default:
		server = urlOf(registry)
	}
	return hostEntry{server, h.topLevel}
}

// redirectedVia returns a hosts.toml entry that sends pushes to node, which redirects them to the registry e. The
// container runtime uses one TLS configuration for both requests, so the entry lists the certificates of both. Set
// tlsFirst if the runtime tries TLS before plain HTTP for entries with skip_verify.
func (e hostEntry) redirectedVia(node hostEntry, tlsFirst bool) (hostEntry, error) {
	if !strings.Contains(e.url, "://") {
		e.url = "https://" + e.url
	}
	to, err := url.Parse(e.url)
	if err != nil || to.Host == "" {
		return hostEntry{}, fmt.Errorf("%w: %q is not the URL of a registry", ErrUnreadable, e.url)
	}
	base := path.Clean("/" + to.Path)
	if e.settings["override_path"] != true && !strings.HasSuffix(base, "/v2") {
		base = path.Join(base, "v2")
	}
	if tlsFirst && e.settings["skip_verify"] == true && strings.HasPrefix(node.url, "http://") && to.Port() != "80" {
		to.Scheme = "https"
	}
	settings := withValue(e.settings, to.Scheme+"://"+to.Host, "header", pushredirect.Header)
	delete(settings, "server")
	delete(settings, hoststoml.Rewrite) // containerd also sends pulls here, and the rules must see their real names
	settings["capabilities"], settings["override_path"] = []any{"push"}, true
	for _, key := range []string{"ca", "client"} {
		if files := slices.Concat(asList(settings[key]), asList(node.settings[key])); len(files) > 0 {
			settings[key] = files
		}
	}
	return hostEntry{node.url + path.Join(pushredirect.Prefix, base), settings}, nil
}

// notePushLimits adds to p a warning for each hosts.toml setting of registry that behaves differently once pushes go
// to the node and are redirected from there.
func (p *Plan) notePushLimits(registry hostEntry, node string) {
	hasCertificates := registry.settings["ca"] != nil || registry.settings["client"] != nil
	if hasCertificates && strings.HasPrefix(node, "http://") {
		p.note("%s has its own certificates, and the node has no TLS: pushes can now fall back to plain HTTP "+
			"if the registry's address answers without TLS", registry.url)
	}
	headers, _ := registry.settings["header"].(map[string]any)
	for name := range headers {
		if strings.EqualFold(name, "Authorization") {
			p.note("redirects drop the Authorization header for %s: log in to push there", registry.url)
		}
	}
}

// asList returns a TOML value that may be a list or a single element as a list.
func asList(value any) []any {
	if list, ok := value.([]any); ok || value == nil {
		return list
	}
	return []any{value}
}
