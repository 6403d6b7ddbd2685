package setup

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

const podmanFile = "50-dockchain.conf"

// podmanDirs returns the podman configuration directories to write to. A user may have two: Podman 6 honours
// XDG_CONFIG_HOME, while earlier versions always read ~/.config.
func podmanDirs(o Options) []string {
	if o.User == nil {
		return []string{filepath.Join(o.Root, "etc", "containers")}
	}
	dirs := []string{filepath.Join(o.User.Home, ".config", "containers"), filepath.Join(o.User.Config, "containers")}
	return slices.Compact(dirs)
}

// systemDirs returns podman's system-wide configuration directories, highest precedence first.
func systemDirs(o Options) []string {
	return []string{filepath.Join(o.Root, "etc", "containers"), filepath.Join(o.Root, "usr", "share", "containers")}
}

// planPodman plans a registries.conf.d drop-in that makes the node a mirror for podman, skopeo and buildah. old is the
// undo record of the previous setup.
func planPodman(p *Plan, o Options, old record) error {
	p.Next = nextSteps["podman"]
	taken := map[string]registryEntry{}
	if err := collectRegistries(o, taken); err != nil {
		return err
	}
	local := localName(o.Registry)
	if o.User == nil && exists(o.Root, "etc/crio") {
		p.note("CRI-O reads it too, after systemctl reload crio")
	}
	if o.Strict {
		return p.planStrictPodman(taken, o, old)
	}
	var lines strings.Builder
	insecure := insecureIf(o)
	fmt.Fprintf(&lines, "[[registry]]\nlocation = %q\n%s", local, insecure)
	for _, h := range o.Hosts {
		if by, ok := findRegistryEntry(taken, h); ok {
			p.note("%s has settings for %s, which were not changed: to pull through the node, use %s/%s/…", by.file, h, local, h)
			continue
		}
		if strings.Contains(h, ":") { // a repository path cannot contain a colon
			p.note("podman has no mirrors for %s, which has a port in its name", h)
			continue
		}
		fmt.Fprintf(&lines, "\n[[registry]]\nlocation = %q\n[[registry.mirror]]\nlocation = %q\n%s", h, local+"/"+h, insecure)
	}
	return p.editDropIns(lines.String(), o, old)
}

// editDropIns adds to p a drop-in file containing lines, in the registries.conf.d of each podman configuration
// directory. old is the undo record of the previous setup.
func (p *Plan) editDropIns(lines string, o Options, old record) error {
	for _, dir := range podmanDirs(o) {
		if err := p.edit(filepath.Join(dir, "registries.conf.d", podmanFile), tomlBlock{lines: lines}, old); err != nil {
			return err
		}
	}
	return nil
}

// insecureIf returns the line "insecure = true" if the node uses plain HTTP, and "" otherwise.
func insecureIf(o Options) string {
	if o.Plain || IsLocal(o.Registry) {
		return "insecure = true\n"
	}
	return ""
}

// registryEntry holds a registry's existing settings from a registries.conf file that dockchain did not write.
type registryEntry struct {
	file              string
	blocked, insecure bool
}

// findRegistryEntry looks up host, exactly or as *.DOMAIN, in taken, which holds podman's existing settings by
// registry. It reports whether there is a match.
func findRegistryEntry(taken map[string]registryEntry, host string) (registryEntry, bool) {
	for name, domain := host, host; ; name = "*." + domain {
		if by, ok := taken[name]; ok {
			return by, true
		}
		if _, rest, ok := strings.Cut(domain, "."); ok {
			domain = rest
		} else {
			return registryEntry{}, false
		}
	}
}

// collectRegistries fills the map taken with the registries that podman's existing configuration already has settings
// for. Setup needs to know them, because a second [[registry]] table for one would replace those settings.
func collectRegistries(o Options, taken map[string]registryEntry) error {
	var files []string
	for _, dir := range podmanDirs(o) { // podman reads only the first registries.conf that exists
		dirs := slices.Compact(append([]string{dir}, systemDirs(o)...))
		if i := slices.IndexFunc(dirs, func(dir string) bool { return exists(dir, "registries.conf") }); i >= 0 {
			files = append(files, filepath.Join(dirs[i], "registries.conf"))
		}
	}
	for _, dir := range slices.Concat(podmanDirs(o), systemDirs(o)) {
		// Podman 6 also has drop-in directories for root, for all rootless users, and per uid.
		for _, pattern := range []string{"registries.conf.d/*.conf", "registries.root*.conf.d/*.conf", "registries.rootless.conf.d/*/*.conf"} {
			more, err := filepath.Glob(filepath.Join(dir, pattern))
			if err != nil {
				return err
			}
			files = append(files, more...)
		}
	}
	for _, f := range files {
		if filepath.Base(f) == podmanFile {
			continue
		}
		text, err := readConfig(f)
		if err != nil {
			return err
		}
		doc, err := parseTOML(text)
		if err != nil {
			return fmt.Errorf("%s: %w", f, err)
		}
		tables, _ := doc["registry"].([]any)
		for _, t := range tables {
			for _, key := range []string{"prefix", "location"} {
				if h, ok := lookup(t, key).(string); ok && h != "" {
					taken[h] = registryEntry{f, lookup(t, "blocked") == true, lookup(t, "insecure") == true}
				}
			}
		}
		for _, list := range []string{"insecure", "block"} { // version 1 format
			for _, h := range stringList(lookup(doc, "registries", list, "registries")) {
				taken[h] = registryEntry{f, list == "block", list == "insecure"}
			}
		}
	}
	return nil
}
