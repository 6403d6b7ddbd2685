package setup

import (
	"errors"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/dockchains/dockchain/cmd/internal/probe"
)

// nodeCAFile is the copy of the node's certificate, beside the registries' folders. containerd fails every pull whose
// hosts.toml names a missing file, so the copy is written first and removed last.
const nodeCAFile = "dockchain-ca.pem"

// tlsKeys are the settings in a hosts.toml that name files.
var tlsKeys = []string{"ca", "client"}

// tlsSettings are all settings in a hosts.toml that configure TLS.
var tlsSettings = []string{"ca", "client", "skip_verify"}

var errNoHostsFiles = errors.New("--ca needs hosts.toml files: it is for containerd, " +
	"for Docker with the containerd image store, and with --watch for k3s and rke2")

// hostsURL returns the URL by which hosts.toml files name the node.
func (o Options) hostsURL() string {
	if o.CA != "" {
		return "https://" + o.Registry
	}
	return o.url(o.Registry)
}

// nodeEntry returns the node's [host] table for a registry with the settings h. With TLS it also lists the registry's
// own certificates, because containerd requests tokens with the settings of the host that sent the challenge.
func (h hostsConfig) nodeEntry(o Options) hostEntry {
	node := hostEntry{url: o.hostsURL()}
	if o.CA == "" {
		return node
	}
	node.settings = map[string]any{"ca": []any{"../" + nodeCAFile}}
	for _, table := range h.tables() {
		for _, key := range tlsKeys {
			for _, file := range asList(table[key]) {
				listed := asList(node.settings[key])
				if !slices.ContainsFunc(listed, func(f any) bool { return reflect.DeepEqual(f, file) }) {
					node.settings[key] = append(listed, file)
				}
			}
		}
	}
	return node
}

// tables returns the settings of the server and of each host.
func (h hostsConfig) tables() []map[string]any {
	all := []map[string]any{h.topLevel}
	for _, e := range h.hosts {
		all = append(all, e.settings)
	}
	return all
}

// rebase rewrites the relative paths in h for a move between the directories from and to.
func (h hostsConfig) rebase(from, to string) {
	for _, table := range h.tables() {
		for _, key := range tlsKeys {
			if table[key] != nil {
				table[key] = rebasePaths(table[key], from, to)
			}
		}
	}
}

// caEditor writes the PEM certificates that it holds. PEM readers skip the marker comments.
type caEditor []byte

func (c caEditor) add([]byte) ([]byte, error)       { return []byte(wrapInMarkers(string(c))), nil }
func (caEditor) remove(_, _ []byte) ([]byte, error) { return nil, nil }

// copyCA adds to p a copy of o.CA in dir, unless p has one or o.CA is empty.
func (p *Plan) copyCA(dir string, o Options, old record) error {
	path := filepath.Join(dir, nodeCAFile)
	if o.CA == "" || p.has(path) {
		return nil
	}
	ca, err := probe.ReadCA(o.CA)
	if err != nil {
		return err
	}
	return p.edit(path, caEditor(ca), old)
}

func (f File) isNodeCA() bool { return filepath.Base(f.Path) == nodeCAFile }

// removeCALast moves the removals of the node's certificates to the end of p.
func (p *Plan) removeCALast() {
	rank := func(f File) int {
		if (f.isNodeCA() || filepath.Base(f.Path) == pushCAFile) && f.Action == Remove {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(p.Files, func(a, b File) int { return rank(a) - rank(b) })
}
