package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

const hostsTOML = "hosts.toml"

// hostDirs are the directories that containerd searches for HOST/hosts.toml and certificates. It uses only the first
// HOST or _default subdirectory that it finds, so a new hosts.toml must repeat the settings that it shadows.
type hostDirs struct {
	read  []string // directories that containerd searches, in order
	extra []string // further directories that other tools search; nerdctl, for example, also searches Docker's
	// skipDefault disables the fallback to the _default directory. It is set when configuring the node's own registry
	// address, because the mirrors listed in _default do not have the node's images.
	skipDefault bool
	// inherited, if set, returns the daemon.json settings for host. They stop applying once its hosts.toml names a
	// mirror, so they must be copied there.
	inherited func(host string) hostsConfig
	// daemon is the path of that daemon.json, or "" if flags add to its settings.
	daemon string
}

// hostsConfig is the parsed content of one registry's hosts.toml.
type hostsConfig struct {
	topLevel map[string]any // settings outside the [host] tables
	hosts    []hostEntry    // the [host] tables, in the order in which containerd tries them
}

type hostEntry struct {
	url      string
	settings map[string]any
}

// unsupportedKey returns a key in h that may change which image a name stands for, or "". That includes rewrite, which
// only a node in a pod gets.
func (h hostsConfig) unsupportedKey() string {
	if keys := hoststoml.UnknownKeys(h.tables()...); keys != nil {
		return keys[0]
	}
	if slices.ContainsFunc(h.tables(), func(t map[string]any) bool { return len(keysOf(t[hoststoml.Rewrite])) > 0 }) {
		return hoststoml.Rewrite
	}
	return ""
}

// edit adds to p a change to the hosts.toml of the registry host, which makes the node its first mirror. old is
// the undo record of the previous setup.
func (d hostDirs) edit(p *Plan, host string, o Options, old record) error {
	from, err := d.find(host, old)
	if err != nil {
		return err
	}
	config, err := loadHostsConfig(from, true, old)
	if err != nil {
		return err
	}
	if key := config.unsupportedKey(); key != "" {
		p.note("%s is pulled without the node, which would ignore the key %q in %s", host, key, from)
		return nil
	}
	settings, err := d.settingsOf(host, o, old)
	if err != nil {
		return err
	}
	if cause, fix := settings.obstacle(p.Client, o); cause != "" && o.AllHosts && !o.isNode(host) {
		p.note("%s is pulled without the node, because %s: %s, and name it with --host", host, cause, fix)
		return d.bypass(p, settings, old)
	}
	dir := from
	if from == "" || (filepath.Base(from) == defaultHostDir && host != defaultHostDir) || !slices.Contains(d.read, filepath.Dir(from)) {
		dir = filepath.Join(d.read[0], host)
	}
	path := filepath.Join(dir, hostsTOML)
	if p.has(path) { // HOST:PORT and HOST_PORT_ are one registry
		return nil
	}
	file, err := old.original(path)
	if err != nil {
		return err
	}
	var above, below string
	switch doc, err := parseTOML(file); {
	case err != nil:
		return fmt.Errorf("%s: %w", path, err)
	case from == "" && d.inherited == nil, doc["host"] != nil:
	default:
		doc["host"] = map[string]any{o.hostsURL(): true}
		if above, below, err = d.configIn(from, dir, host, doc, old); err != nil {
			return err
		}
	}
	if from != "" && dir != from {
		p.note("%s reads one folder for each registry, so the new hosts.toml repeat the settings of %s: set up again when those change", p.Client, from)
	}
	config.rebase(from, dir)
	if err := p.copyCA(filepath.Dir(dir), o, old); err != nil {
		return err
	}
	if err := d.passOn(p, hostOfFolder(host), o, old); err != nil {
		return err
	}
	return p.edit(path, hostsFile(config.nodeEntry(o), above, below), old)
}

// editAll plans a hosts.toml for the node's own address and for the registries in o. old is the undo record of
// the previous setup.
func (d hostDirs) editAll(p *Plan, o Options, old record) error {
	switch {
	case o.watch == nodeDown:
		return nil // planning nothing reverts the earlier edits
	case o.Strict:
		return d.planStrict(p, o, old)
	case o.AllHosts:
		d = d.writingFirst()
	}
	own := d
	own.skipDefault = true
	if err := own.edit(p, localName(o.Registry), o, old); err != nil {
		return err
	}
	return d.editHosts(p, o, old)
}

// defaultHostDir is containerd's fallback directory for registries without their own.
const defaultHostDir = "_default"

// foldersOfHost returns the names that containerd tries for a registry's own folder, in order.
func foldersOfHost(host string) []string {
	if i := strings.LastIndex(host, ":"); i > 0 {
		return []string{host[:i] + "_" + host[i+1:] + "_", host}
	}
	return []string{host}
}

// hostOfFolder returns the registry whose folder has the given name.
func hostOfFolder(name string) string { return hostPortDirRegexp().ReplaceAllString(name, "$1:$2") }

// find returns the directory from which containerd would read the settings of the registry host, or "". It ignores the
// files that the previous setup created, which old records.
func (d hostDirs) find(host string, old record) (string, error) {
	names := foldersOfHost(host)
	if !d.skipDefault {
		names = append(names, defaultHostDir)
	}
	for _, root := range slices.Concat(d.read, d.extra) {
		for _, name := range names {
			dir := filepath.Join(root, name)
			switch ours, err := old.onlyOurs(dir); {
			case errors.Is(err, fs.ErrNotExist):
			case err != nil:
				return "", wrapPermission(err)
			case !ours:
				return dir, nil
			}
		}
	}
	return "", nil
}

// onlyOurs reports whether dir contains only files created by "dockchain setup", for any client.
func (r record) onlyOurs(dir string) (bool, error) {
	entries, err := os.ReadDir(dir)
	if err == nil && len(entries) == 1 && entries[0].Name() == hostsTOML {
		text, err := readConfig(filepath.Join(dir, hostsTOML))
		left, cutErr := tomlBlock{}.remove(text, nil)
		if err == nil && cutErr == nil && isEmpty(left) && !isEmpty(text) {
			return true, nil
		}
	}
	if err != nil || !slices.Contains(r.Made, dir) {
		return false, err
	}
	return !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		w, ok := r.find(filepath.Join(dir, e.Name()))
		return !ok || w.Before != ""
	}), nil
}

// configIn returns the TOML that a new hosts.toml in dir needs in order to keep host's existing settings. It reads
// those from the directory named by from, which may be "". The result above holds the top-level keys, and below holds
// the [host] tables. The said argument holds the settings that the file already has; they are omitted.
func (d hostDirs) configIn(from, dir, host string, said map[string]any, old record) (above, below string, err error) {
	h, err := loadHostsConfig(from, from != dir, old)
	if err != nil {
		return "", "", err
	}
	if d.inherited != nil && len(h.hosts) == 0 {
		more := d.inherited(host)
		h.hosts = more.hosts
		for key, value := range more.topLevel {
			if h.topLevel[key] == nil {
				h.topLevel[key] = value
			}
		}
	}
	above, below = h.lines(from, dir, said)
	return above, below, nil
}

// loadHostsConfig reads one registry's containerd settings from dir. If file is true, it reads hosts.toml without the
// previous setup's edits, which old records. If file is false, or hosts.toml is missing or empty, it derives the
// settings from the certificate files in dir.
func loadHostsConfig(dir string, file bool, old record) (hostsConfig, error) {
	if dir == "" {
		return hostsConfig{topLevel: map[string]any{}}, nil
	}
	path := filepath.Join(dir, hostsTOML)
	var text []byte
	var err error
	if file {
		if text, err = old.original(path); err != nil {
			return hostsConfig{}, err
		}
		if text, err = (tomlBlock{}).remove(text, nil); err != nil { // written by another client's setup
			return hostsConfig{}, fmt.Errorf("%s: %w", path, err)
		}
	}
	if len(bytes.TrimSpace(text)) == 0 {
		doc, err := certificates(dir)
		return hostsConfig{topLevel: doc}, err
	}
	h, err := parseHostsConfig(text)
	if err != nil {
		return hostsConfig{}, fmt.Errorf("%s: %w", path, err)
	}
	return h, nil
}

func parseHostsConfig(text []byte) (hostsConfig, error) {
	doc, err := parseTOML(text)
	if err != nil {
		return hostsConfig{}, err
	}
	o, err := tomlfile.ParseOutline(text)
	if err != nil {
		return hostsConfig{}, err
	}
	h := hostsConfig{topLevel: doc}
	hosts, _ := doc["host"].(map[string]any)
	for _, name := range hostsInOrder(o, hosts) {
		settings, _ := hosts[name].(map[string]any)
		h.hosts = append(h.hosts, hostEntry{name, settings})
	}
	delete(doc, "host")
	return h, nil
}

func hostsInOrder(o tomlfile.Outline, hosts map[string]any) []string {
	var names []string
	for _, headings := range []bool{true, false} { // hosts with a heading come first
		for _, e := range o.Entries {
			isHost := len(e.Path) > 1 && e.Path[0] == "host" && hosts[e.Path[1]] != nil
			if isHost && e.IsHeading == headings && !slices.Contains(names, e.Path[1]) {
				names = append(names, e.Path[1])
			}
		}
	}
	return names
}

// migrate copies registry settings from the directories in before, which containerd will no longer read, to the first
// directory in d.read. It adds the changes to p. old is the undo record of the previous setup.
func (d hostDirs) migrate(p *Plan, before []string, old record) error {
	for _, root := range before {
		entries, err := os.ReadDir(root)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return wrapPermission(err)
		}
		for _, e := range entries {
			from, dir := filepath.Join(root, e.Name()), filepath.Join(d.read[0], e.Name())
			path := filepath.Join(dir, hostsTOML)
			ours, err := old.onlyOurs(dir)
			if info, statErr := os.Stat(from); statErr != nil || !info.IsDir() || (err == nil && !ours) ||
				p.has(path) {
				continue
			}
			h, err := loadHostsConfig(from, true, old)
			if err != nil {
				return err
			}
			if len(h.hosts) == 0 && len(h.topLevel) > 0 && e.Name() != defaultHostDir { // containerd ignores a file without hosts
				h.hosts = []hostEntry{{urlOf(hostOfFolder(e.Name())), h.topLevel}}
			}
			if above, below := h.lines(from, dir, nil); above+below != "" {
				if err := p.edit(path, tomlBlock{lines: above + below}, old); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// lines renders h as TOML for a hosts.toml in dir. The from argument is the directory where h was loaded. The result
// above holds the top-level keys, and below holds the [host] tables. The said argument holds the settings that the
// file already has; they are omitted.
func (h hostsConfig) lines(from, dir string, said map[string]any) (above, below string) {
	for _, x := range h.hosts {
		if lookup(said, "host", x.url) == nil {
			below += "\n" + formatHeading([]string{"host", x.url}) + formatSettings(x.settings, from, dir, "  ")
		}
	}
	more := maps.Clone(h.topLevel)
	maps.DeleteFunc(more, func(key string, _ any) bool { return said[key] != nil })
	return formatSettings(more, from, dir, ""), below
}

// certificates returns the "ca" and "client" settings for the certificate files in dir, which containerd uses
// implicitly only if there is no hosts.toml.
func certificates(dir string) (map[string]any, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, wrapPermission(err)
	}
	var ca, client []any
	for _, e := range entries {
		switch name := e.Name(); {
		case e.IsDir():
		case strings.HasSuffix(name, ".crt"):
			ca = append(ca, name)
		case strings.HasSuffix(name, ".cert"):
			key := strings.TrimSuffix(name, ".cert") + ".key"
			if _, err := os.Stat(filepath.Join(dir, key)); err != nil {
				key = name // the .cert file contains the key too
			}
			client = append(client, []any{name, key})
		}
	}
	doc := map[string]any{}
	if ca != nil {
		doc["ca"] = ca
	}
	if client != nil {
		doc["client"] = client
	}
	return doc, nil
}

// formatSettings renders settings as TOML lines. It rewrites relative certificate paths for a move between the
// directories from and to.
func formatSettings(settings map[string]any, from, to, indent string) string {
	var out strings.Builder
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		value := settings[key]
		if key == "ca" || key == "client" {
			value = rebasePaths(value, from, to)
		}
		var b bytes.Buffer
		if err := toml.NewEncoder(&b).SetTablesInline(true).Encode(map[string]any{key: value}); err == nil {
			out.WriteString(indent + b.String())
		}
	}
	return out.String()
}

func rebasePaths(value any, from, to string) any {
	switch v := value.(type) {
	case string:
		if v == "" || filepath.IsAbs(v) {
			return v
		}
		if rel, err := filepath.Rel(to, filepath.Join(from, v)); err == nil {
			return rel
		}
	case []any:
		list := make([]any, len(v))
		for i, x := range v {
			list[i] = rebasePaths(x, from, to)
		}
		return list
	}
	return value
}

// hostsFile returns an editor that inserts node as the first [host] table of a hosts.toml, because containerd tries
// hosts in file order. The above and below arguments are extra TOML to write before and after that table.
func hostsFile(node hostEntry, above, below string) tomlBlock {
	table := fmt.Sprintf("[host.%q]\n  capabilities = [\"pull\", \"resolve\"]\n", node.url)
	said := func(doc map[string]any) bool { return lookup(doc, "host", node.url) != nil }
	return tomlBlock{
		lines:     above + table + formatSettings(node.settings, "", "", "  ") + below,
		skip:      func(doc map[string]any) (bool, error) { return said(doc), nil },
		satisfied: said,
		position: func(o tomlfile.Outline) int {
			if first, ok := o.Find(func(e tomlfile.Entry) bool { return e.IsHeading }); ok {
				return o.LinesOf(first).From
			}
			return len(o.Text)
		},
	}
}
