package setup

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api/podcheck"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// Inspect reads containerd's files for the pod's sidecar. It skips those that it cannot read.
func (d HostsDir) Inspect() podcheck.Findings {
	c, err := d.criConfig()
	found := podcheck.Findings{
		Fix:      strings.Join(d.fixSteps(c), "; "),
		Problems: append(d.hiddenFolders(c.dirs()), d.unknownKeys()...),
		Logins:   c.logins(),
	}
	if err != nil {
		found.Fix = fmt.Sprintf("the pod cannot read containerd's configuration (%v): "+
			"move any inline mirrors to hosts.toml files, set config_path to %s, and restart containerd", err, d.Dir)
	}
	maps.DeleteFunc(found.Logins, func(host string, _ map[string]string) bool { return slices.Contains(d.Except, host) })
	return found
}

// hiddenFolders reports the folders of config_path that hide d.Dir, or that it hides.
func (d HostsDir) hiddenFolders(dirs []string) (problems []podcheck.Problem) {
	own := slices.Index(dirs, filepath.Clean(d.Dir))
	if own > 0 {
		problems = append(problems, podcheck.Problem{
			Kind: podcheck.Files,
			Text: "the registries in " + dirs[0] + " bypass the node",
			Fix:  "set the chart's value paths.hosts to " + dirs[0],
		})
	}
	for _, dir := range dirs[own+1:] {
		if own >= 0 && !d.isReadable(dir) {
			problems = append(problems, podcheck.Problem{
				Kind: podcheck.Files,
				Text: dir + " is not mounted, so its settings no longer apply",
				Fix:  "add it to the chart's value paths.certificates",
			})
		}
	}
	return problems
}

// unknownKeys reports the registries whose hosts.toml the node does not understand.
func (d HostsDir) unknownKeys() (problems []podcheck.Problem) {
	dirs, effect := d.searchPath(), "containerd pulls from %s without the node"
	if d.Strict {
		effect = "the node refuses all pulls from %s"
	}
	names, _ := d.folderNames(dirs) // Mirror reports this error, and those below
	for _, name := range append(names, defaultHostDir) {
		f, err := d.source(name, dirs)
		if err != nil || filepath.Base(f.dir) != name || slices.Contains(d.Except, hostOfFolder(name)) {
			continue
		}
		config, _ := f.config()
		if keys := hoststoml.UnknownKeys(config.tables()...); keys != nil {
			problems = append(problems, podcheck.Problem{
				Kind: podcheck.Key,
				Text: fmt.Sprintf(effect+", because dockchain does not know the key %q", hostOfFolder(name), keys[0]),
				Fix:  "remove it from " + filepath.Join(f.dir, hostsTOML) + ", or add the registry to the chart's value except",
			})
		}
	}
	return problems
}

// logins returns the logins in c, as Findings.Logins.
func (c criConfig) logins() map[string]map[string]string {
	all := map[string]map[string]string{}
	add := func(host string, table any) {
		settings, _ := table.(map[string]any)
		login := map[string]string{}
		for key, value := range settings {
			if text, _ := value.(string); text != "" {
				login[strings.ToLower(key)] = text
			}
		}
		if user := login["username"]; user != "" { // it takes precedence in containerd
			login = map[string]string{"auth": base64.StdEncoding.EncodeToString([]byte(user + ":" + login["password"]))}
		}
		if u, err := url.Parse(host); err == nil && u.Host != "" {
			host = u.Host
		}
		if host == "registry-1.docker.io" {
			host = "docker.io"
		}
		if len(login) > 0 {
			all[host] = login
		}
	}
	for _, f := range c.files {
		for _, host := range keysOf(f.registry("auths")) {
			add(host, f.registry("auths", host))
		}
		for _, host := range keysOf(f.registry("configs")) {
			add(host, f.registry("configs", host, "auth"))
		}
	}
	return all
}
