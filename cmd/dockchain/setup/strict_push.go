package setup

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/internal/probe"
	"github.com/dockchains/dockchain/node/api/pushredirect"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// pushCAFile is the copy of the push listener's certificate, beside nodeCAFile.
const pushCAFile = "dockchain-push-ca.pem"

// lacksTLSMarker is a line of a hosts.toml whose pushes go without the registry's TLS settings.
const lacksTLSMarker = "# pushes lack the TLS settings of this registry\n"

var errNoPushListener = errors.New("they need a node of this machine, which --home names if it is not yours, " +
	"or one with TLS and --ca")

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

// isHTTP reports whether e names its host without TLS.
func (e hostEntry) isHTTP() bool { return strings.HasPrefix(e.url, "http://") }

// hasTLSSettings reports whether e has one of tlsSettings.
func (e hostEntry) hasTLSSettings() bool {
	return slices.ContainsFunc(tlsSettings, func(key string) bool { return e.settings[key] != nil })
}

// triesTLSFirst reports whether containerd tries TLS for e, and falls back to plain HTTP. It then does so for the
// targets of redirects too, whatever their scheme is.
func (e hostEntry) triesTLSFirst() bool {
	return e.isHTTP() && e.hasTLSSettings() && !strings.HasSuffix(endpointAt(e.url).Addr, ":80")
}

// withoutHTTPFallback returns e, without its TLS settings if it is an http:// entry.
func (e hostEntry) withoutHTTPFallback() hostEntry {
	if e.isHTTP() {
		e.settings = maps.Clone(e.settings)
		maps.DeleteFunc(e.settings, func(key string, _ any) bool { return slices.Contains(tlsSettings, key) })
	}
	return e
}

// pushEntry returns the hosts.toml entry for pushes to registry, and whether it lacks that registry's TLS settings.
// The entry has no url if no redirect is as safe as a direct push. listener returns the node's push listener.
func (p *Plan) pushEntry(
	registry, node hostEntry, o Options, listener func() (hostEntry, error),
) (push hostEntry, lacksTLS bool, err error) {
	usesTLS := !registry.isHTTP() || registry.triesTLSFirst()
	if o.Plain && usesTLS { // anybody on the path could read the image, and redirect the login to plain HTTP
		p.note("pushes to registries with TLS now fail, because they would first go to %s without encryption: "+
			"to push, use a node on this machine, or one with TLS and --ca", o.Registry)
		return hostEntry{}, false, nil
	}
	if node.isHTTP() && registry.hasTLSSettings() {
		secure, err := listener()
		if lacksTLS = err != nil; lacksTLS {
			p.note("pushes to %s lack its TLS settings, and may fail: %v", registry.url, err)
		} else {
			node = secure
		}
	}
	if push, err = registry.redirectedVia(node); err != nil {
		return push, false, err
	}
	if o.CA != "" && push.settings["skip_verify"] == true { // containerd also sends pulls to this entry
		delete(push.settings, "skip_verify")
		p.note("pushes to %s now need its ca, because skip_verify would also apply to the node", registry.url)
	}
	headers, _ := registry.settings["header"].(map[string]any)
	for name := range headers {
		if strings.EqualFold(name, "Authorization") {
			p.note("redirects drop the Authorization header for %s: log in to push there", registry.url)
		}
	}
	return push.withoutHTTPFallback(), lacksTLS, nil
}

// redirectedVia returns a hosts.toml entry that sends pushes to node, which redirects them to the registry e. The
// container runtime uses one TLS configuration for both requests, so the entry lists the certificates of both.
func (e hostEntry) redirectedVia(node hostEntry) (hostEntry, error) {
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
	settings := e.settings
	if e.triesTLSFirst() {
		to.Scheme = "https"
		settings = withValue(settings, "http", "header", pushredirect.FallbackHeader)
	}
	settings = withValue(settings, to.Scheme+"://"+to.Host, "header", pushredirect.Header)
	delete(settings, "server")
	delete(settings, hoststoml.Rewrite) // containerd also sends pulls here, and the rules must see their real names
	settings["capabilities"], settings["override_path"] = []any{"push"}, true
	for _, key := range tlsKeys {
		if files := slices.Concat(asList(settings[key]), asList(node.settings[key])); len(files) > 0 {
			settings[key] = files
		}
	}
	return hostEntry{node.url + path.Join(pushredirect.Prefix, base), settings}, nil
}

// pushListener returns the entry of the node's push listener, and adds to p a copy of its certificate in certs, the
// directory of the registries' folders. If the node cannot be asked, the copy of an earlier setup stays.
func (p *Plan) pushListener(certs string, o Options) (hostEntry, error) {
	if o.OpenPushListener == nil || !IsLocal(o.Registry) {
		return hostEntry{}, errNoPushListener
	}
	file := filepath.Join(certs, pushCAFile)
	ca, err := []byte(nil), errNoPushListener
	if !o.NodeElsewhere {
		ca, err = o.OpenPushListener()
	}
	if err != nil {
		if ca, _ = probe.ReadCA(file); ca == nil {
			return hostEntry{}, err
		}
	}
	addr, err := pushredirect.ListenerAddr(ca)
	if err != nil {
		return hostEntry{}, fmt.Errorf("%s: %w", file, err)
	}
	if err := p.replace(file, string(ca)); err != nil {
		return hostEntry{}, err
	}
	return hostEntry{"https://" + addr, map[string]any{"ca": []any{"../" + pushCAFile}}}, nil
}

// asList returns a TOML value that may be a list or a single element as a list.
func asList(value any) []any {
	if list, ok := value.([]any); ok || value == nil {
		return list
	}
	return []any{value}
}
