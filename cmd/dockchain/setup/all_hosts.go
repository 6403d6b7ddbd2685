package setup

import (
	"bytes"
	"errors"
	"path/filepath"
	"slices"
	"strings"
)

// editHosts plans a hosts.toml for each of o.Hosts. With o.AllHosts it adds _default, and the registries whose own
// folders hide _default. The user did not name those, so a folder that cannot take the node only causes a note.
func (d hostDirs) editHosts(p *Plan, o Options, old record) error {
	for _, host := range o.Hosts {
		if err := d.edit(p, host, o, old); err != nil {
			return err
		}
	}
	if !o.AllHosts {
		return nil
	}
	hosts, err := d.hostsWithFolders()
	if err != nil {
		p.note("other registries are pulled without the node: %v", withoutSentinel(err))
		return nil
	}
	hidden := "" // a registry whose settings would be lost behind _default
	aliased := aliasedByOthers(p.Client, o)
	for _, host := range slices.Compact(slices.Sorted(slices.Values(append(hosts, aliased...)))) {
		from, err := d.find(host, old)
		if err == nil && (from == "" || filepath.Base(from) == defaultHostDir) && !slices.Contains(aliased, host) {
			continue // the folder is from an earlier setup, or is hidden already
		}
		if err == nil {
			err = d.editUnnamed(p, host, o, old)
		}
		if err != nil {
			p.note("%s is pulled without the node: %v", host, withoutSentinel(err))
		}
		if !anyExists(d.read[0], foldersOfHost(host)...) && !d.isPlanned(p, host) {
			hidden = host
		}
	}
	if hidden != "" {
		p.note("other registries are pulled without the node: _default would hide the settings of %s", hidden)
	} else if err := d.editUnnamed(p, defaultHostDir, o, old); err != nil {
		p.note("other registries are pulled without the node: %v", withoutSentinel(err))
	}
	return nil
}

// writingFirst returns d such that all edits go to its first directory, where a _default hides the later ones.
func (d hostDirs) writingFirst() hostDirs {
	d.read, d.extra = d.read[:1], slices.Concat(d.read[1:], d.extra)
	return d
}

// hostsWithFolders returns the registries that have a folder in any of the directories.
func (d hostDirs) hostsWithFolders() ([]string, error) {
	var hosts []string
	for _, dir := range slices.Concat(d.read, d.extra) {
		names, err := subdirectories(dir)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			if name != defaultHostDir && checkHost(strings.ToLower(name)) == nil {
				hosts = append(hosts, hostOfFolder(name))
			}
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts), nil
}

// isPlanned reports whether p has a hosts.toml for host in the first directory.
func (d hostDirs) isPlanned(p *Plan, host string) bool {
	return slices.ContainsFunc(foldersOfHost(host), func(name string) bool {
		return p.has(filepath.Join(d.read[0], name, hostsTOML))
	})
}

// editUnnamed is edit for a registry that the user did not name. It refuses a link, whose target may be shared or
// read-only.
func (d hostDirs) editUnnamed(p *Plan, host string, o Options, old record) error {
	from, err := d.find(host, old)
	if err != nil || d.isPlanned(p, host) {
		return err
	}
	if filepath.Dir(from) == d.read[0] && (isSymlink(from) || isSymlink(filepath.Join(from, hostsTOML))) {
		return errors.New(from + " or its hosts.toml is a link, which setup changes only with --host")
	}
	return d.edit(p, host, o, old)
}

// mirroredHosts returns the keys of "mirrors" in registries.yaml that get the node. With o.AllHosts these include "*",
// and the registries whose own settings hide "*".
func (d distribution) mirroredHosts(p *Plan, o Options, old record) []string {
	if !o.AllHosts {
		return o.Hosts
	}
	if option := d.optionAgainstWildcard(o, old); option != "" {
		p.note("%s has the option %s, so name your own registries with --host", d.name, option)
		return o.Hosts
	}
	var doc map[string]any
	text, _ := old.original(filepath.Join(o.Root, d.file)) // editing the file reports both errors
	_ = decodeYAML(text, &doc)
	hosts := slices.Clone(o.Hosts)
	for _, host := range slices.Concat(keysOf(doc["mirrors"]), keysOf(doc["configs"]), []string{"*"}) {
		if !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// optionAgainstWildcard returns an option of k3s or rke2 that "*" would extend to all registries, or "". One removes
// the fallback to the registry, and the other shares images between machines.
func (d distribution) optionAgainstWildcard(o Options, old record) string {
	config := filepath.Join(filepath.Dir(d.file), "config.yaml")
	for _, pattern := range []string{config, config + ".d/*", "etc/systemd/system/" + d.name + "*.service"} {
		paths, _ := filepath.Glob(filepath.Join(o.Root, pattern))
		for _, path := range paths {
			text, _ := old.original(path) // whoever can change registries.yaml can read these
			for _, option := range []string{"disable-default-registry-endpoint", "embedded-registry"} {
				if bytes.Contains(text, []byte(option)) {
					return option
				}
			}
		}
	}
	return ""
}
