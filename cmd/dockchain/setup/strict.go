package setup

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// ErrNotHeld is returned for --strict with Docker's classic image store, whose fallback to the upstream registry
// cannot be disabled. Nothing was changed.
var ErrNotHeld = errors.New("docker would get images that the node refuses from docker.io; only with the containerd image store can this be prevented")

const (
	strictMarker   = hoststoml.StrictMarker
	disabledPrefix = hoststoml.DisabledPrefix
)

// overrideEditor replaces all settings of a file with lines. The original content is kept, commented out.
type overrideEditor struct {
	lines string
	// validate returns an error if text has invalid syntax.
	validate func(text []byte) error
}

func (a overrideEditor) add(text []byte) ([]byte, error) {
	if err := a.validate(text); err != nil {
		return nil, err
	}
	var out strings.Builder
	out.WriteString(wrapInMarkers(strictMarker + a.lines))
	for _, l := range splitLines(bytes.TrimPrefix(text, byteOrderMark)) {
		out.WriteString(disabledPrefix + l)
	}
	return []byte(out.String()), a.validate([]byte(out.String()))
}

func (overrideEditor) remove(text, before []byte) ([]byte, error) {
	return tomlBlock{}.remove(text, before)
}

// uncommentDisabled restores the user's own lines in text, which setup had commented out.
func uncommentDisabled(text []byte) []byte {
	lines := splitLines(text)
	for i, l := range lines {
		lines[i] = strings.TrimPrefix(l, disabledPrefix)
	}
	return []byte(strings.Join(lines, ""))
}

func validateTOML(text []byte) error {
	_, err := parseTOML(text)
	return err
}

func validateYAML(text []byte) error { return decodeYAML(text, &map[string]any{}) }

// override adds to p a change that replaces all settings in the file at path with lines, commenting out the existing
// content. The sound callback checks the file's syntax. old is the undo record of the previous setup.
func (p *Plan) override(path, lines string, sound func([]byte) error, old record) error {
	if err := p.edit(path, overrideEditor{lines, sound}, old); err != nil {
		return err
	}
	if f := p.Files[len(p.Files)-1]; len(f.before) > 0 {
		p.note("the settings of %s are now comments, until --undo: other sources are not used", path)
	}
	return nil
}

// planStrict makes the node containerd's only source. In the first search directory, it overrides hosts.toml for every
// existing registry, and in _default for all others. The node redirects pushes upstream.
func (d hostDirs) planStrict(p *Plan, o Options, old record) error {
	names, err := subdirectories(d.read[0])
	if err != nil {
		return err
	}
	if err := p.copyCA(d.read[0], o, old); err != nil {
		return err
	}
	names = slices.Concat(names, []string{defaultHostDir, localName(o.Registry), o.Registry}, o.Hosts)
	p.note("pulls and pushes now need a running node, which redirects pushes to their registries")
	slices.Sort(names)
	others, _ := d.hostsWithFolders() // the client does not need an unreadable folder of another tool
	for _, name := range slices.Concat(names, others) {
		if err := d.passOn(p, hostOfFolder(name), o, old); err != nil {
			p.note("the node does not get the settings of %s: %v", name, withoutSentinel(err))
		}
	}
	for _, name := range slices.Compact(names) {
		dir := filepath.Join(d.read[0], name)
		lines, err := d.strictHostsFile(p, dir, name, o, old)
		if err != nil {
			return err
		}
		if err := p.override(filepath.Join(dir, hostsTOML), lines, validateTOML, old); err != nil {
			return err
		}
	}
	return nil
}

// strictHeader is a request header that marks a client without a fallback registry. The node then reports the real
// error instead of making the client try the next host.
const strictHeader = "dockchain-only"

// hostPortDirRegexp matches HOST_PORT_, containerd's directory name for HOST:PORT.
var hostPortDirRegexp = lazyregexp.New(`^(.+)_([0-9]+)_$`)

// strictHostsFile returns a hosts.toml with the node as the only source. The node is both server and host, because
// containerd 1.6 ignores a file without hosts and goes upstream. name is the registry's directory name, and dir is the
// path of that directory, whose TLS and push settings are kept. Warnings go to p. old is the undo record of the
// previous setup.
func (d hostDirs) strictHostsFile(p *Plan, dir, name string, o Options, old record) (string, error) {
	config := hostsConfig{topLevel: map[string]any{}}
	if exists(dir) {
		var err error
		if config, err = loadHostsConfig(dir, true, old); err != nil {
			return "", err
		}
	}
	if key := config.unsupportedKey(); key != "" {
		return "", unsupportedKeyError(filepath.Join(dir, hostsTOML), key)
	}
	host := hostOfFolder(name)
	if d.inherited != nil && len(config.hosts) == 0 {
		for key, value := range d.inherited(host).topLevel {
			if config.topLevel[key] == nil {
				config.topLevel[key] = value
			}
		}
	}
	lines, err := config.strictLines(p, host, o, func() (hostEntry, error) { return p.pushListener(d.read[0], o) })
	if err != nil {
		return "", fmt.Errorf("%s: %w", dir, err)
	}
	return lines, nil
}

// strictLines returns the hosts.toml that replaces h, the settings of the registry host. Warnings go to p.
// listener returns the node's push listener. It may be nil if the node has TLS.
func (h hostsConfig) strictLines(p *Plan, host string, o Options, listener func() (hostEntry, error)) (string, error) {
	node := h.nodeEntry(o)
	if i := slices.IndexFunc(h.hosts, func(e hostEntry) bool { return e.url == node.url }); i >= 0 && o.CA == "" {
		node = h.hosts[i].withoutHTTPFallback() // keep the user's settings for it
	}
	node.settings = withValue(node.settings, "yes", "header", strictHeader)
	node.settings["capabilities"] = []any{"pull", "resolve"}
	strict := hostsConfig{topLevel: node.settings, hosts: []hostEntry{node}}
	marker := ""
	if host == localName(o.Registry) || host == o.Registry {
		node.settings["capabilities"] = []any{"pull", "resolve", "push"}
	} else if registry := h.pushHost(host, node.url); registry.url != "" {
		push, lacksTLS, err := p.pushEntry(registry, node, o, listener)
		if err != nil {
			return "", err
		}
		if push.url != "" {
			strict.hosts = append(strict.hosts, push)
		}
		if lacksTLS {
			marker = lacksTLSMarker
		}
	}
	above, below := strict.lines("", "", nil)
	return fmt.Sprintf("%sserver = %q\n%s%s", marker, node.url, above, below), nil
}

// planStrict makes the node the only source for k3s or rke2, and disables their default fallback to the upstream
// registry. old is the undo record of the previous setup.
func (d distribution) planStrict(p *Plan, o Options, old record) error {
	var doc map[string]any
	if text, err := old.original(filepath.Join(o.Root, d.file)); err == nil && decodeYAML(text, &doc) == nil {
		for _, host := range keysOf(doc["mirrors"]) {
			if len(keysOf(lookup(doc, "mirrors", host, hoststoml.Rewrite))) > 0 {
				return unsupportedKeyError(d.file, hoststoml.Rewrite)
			}
		}
	}
	lines := fmt.Sprintf("mirrors:\n  \"*\":\n    endpoint:\n      - %q\n", o.url(o.Registry))
	if err := p.override(filepath.Join(o.Root, d.file), lines, validateYAML, old); err != nil {
		return err
	}
	p.note("%s before the releases of January 2024 (1.26.13, 1.27.10, 1.28.6, "+
		"1.29.1) ignores disable-default-registry-endpoint, and falls back to the registries themselves", d.name)
	path := filepath.Join(o.Root, filepath.Dir(d.file), "config.yaml.d", "50-dockchain.yaml")
	return p.edit(path, overrideEditor{"disable-default-registry-endpoint: true\n", validateYAML}, old)
}

func unsupportedKeyError(file, key string) error {
	return fmt.Errorf("%s: the node would ignore the key %q, and could serve other images: "+
		"remove it, or leave out --strict", file, key)
}
