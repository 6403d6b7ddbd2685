package setup

import (
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

const restartContainerd = "restart containerd"

// fixSteps returns the steps that make a containerd with the configuration c read d.Dir. containerd does not start
// with both config_path and inline mirrors or certificates, so those move to hosts.toml files first.
func (d HostsDir) fixSteps(c criConfig) []string {
	setting, dirs := configPathEditor{value: d.Dir}.line(), c.dirs()
	switch {
	case len(c.files) == 0:
		text := configHeader + formatHeading(criFile{version: 2}.table()) + setting
		return []string{addStep(filepath.Join(d.ConfigDir, "config.toml"), text), restartContainerd}
	case len(dirs) > 0 && dirs[0] != filepath.Clean(d.Dir):
		return []string{"set the chart's value paths.hosts to " + dirs[0]}
	}
	var steps []string
	inFile := func(f criFile, format string, args ...any) {
		path := filepath.Join("/", strings.TrimPrefix(f.path, filepath.Clean(d.Root)))
		steps = append(steps, "in "+path+", "+fmt.Sprintf(format, args...))
	}
	for _, f := range c.files {
		hosts, keys := f.inlineHosts()
		for _, folder := range slices.Sorted(maps.Keys(hosts)) {
			_, text := hostsConfig{hosts: hosts[folder]}.lines("", "", nil)
			steps = append(steps, addStep(filepath.Join(d.Dir, folder, hostsTOML), text))
		}
		for _, key := range keys {
			inFile(f, "delete `%s` with all its tables", tomlfile.FormatKey(append(f.table(), key...)))
		}
	}
	for _, dir := range d.searchPath()[1:] {
		if names, _ := d.folderNames([]string{dir}); len(dirs) > 1 && len(names) > 0 {
			steps = append(steps, "copy the folders in "+dir+" to "+d.Dir)
		}
	}
	// containerd 2.1.0 to 2.3.4 reads none of several folders, unless it discards layers.
	for _, f := range append(c.filesMissingPath(), c.filesWithMultipleDirs()...) {
		inFile(f, "set `%s` in the table `[%s]`", setting, tomlfile.FormatKey(f.table()))
	}
	return append(steps, restartContainerd)
}

func addStep(file, text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, "`"+line+"`")
		}
	}
	return "add to " + file + " the lines " + strings.Join(lines, ", ")
}

// inlineHosts translates f's mirrors and certificates into [host] tables, by folder. It also returns the keys below
// f.table that these replace.
func (f criFile) inlineHosts() (hosts map[string][]hostEntry, keys [][]string) {
	hosts = map[string][]hostEntry{}
	if f.registry("mirrors") != nil {
		keys = append(keys, []string{"mirrors"})
	}
	for _, registry := range keysOf(f.registry("mirrors")) {
		folder := strings.Replace(registry, "*", defaultHostDir, 1)
		for _, endpoint := range stringList(f.registry("mirrors", registry, "endpoint")) {
			e := f.inlineHost(endpoint)
			if rewrite := f.registry("mirrors", registry, hoststoml.Rewrite); rewrite != nil {
				e.settings[hoststoml.Rewrite] = rewrite
			}
			hosts[folder] = append(hosts[folder], e)
		}
	}
	for _, host := range slices.Sorted(slices.Values(keysOf(f.registry("configs")))) {
		if f.registry("configs", host, "tls") == nil {
			continue
		}
		keys = append(keys, []string{"configs", host, "tls"})
		if hosts[host] == nil {
			hosts[host] = slices.Clone(hosts[defaultHostDir]) // the new folder hides it
		}
		if e := f.inlineHost(host); !slices.ContainsFunc(hosts[host], func(o hostEntry) bool { return o.url == e.url }) {
			hosts[host] = append(hosts[host], e)
		}
	}
	return hosts, keys
}

// inlineHost returns the [host] table that means the same as an inline endpoint.
func (f criFile) inlineHost(endpoint string) hostEntry {
	if !strings.Contains(endpoint, "://") {
		endpoint = urlOf(endpoint)
	}
	settings := map[string]any{"capabilities": []any{"pull", "resolve"}}
	u, err := url.Parse(endpoint)
	if err != nil {
		return hostEntry{"https://MIRROR", settings}
	}
	u.User = nil // containerd ignores it, and fixes appear in metrics
	if strings.Trim(u.Path, "/") != "" {
		settings["override_path"] = true
	}
	file := func(key string) string {
		path, _ := f.registry("configs", u.Host, "tls", key).(string)
		return path
	}
	if ca := file("ca_file"); ca != "" {
		settings["ca"] = ca
	}
	if cert := file("cert_file"); cert != "" {
		settings["client"] = []any{[]any{cert, file("key_file")}}
	}
	if f.registry("configs", u.Host, "tls", "insecure_skip_verify") == true {
		settings["skip_verify"] = true
	}
	return hostEntry{u.String(), settings}
}
