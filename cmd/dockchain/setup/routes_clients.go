package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
)

// endpointAt returns the endpoint of a mirror's URL. The default scheme is https.
func endpointAt(url string) endpoint.Endpoint {
	addr, _, _ := strings.Cut(hostOf(url), "/")
	return endpoint.Endpoint{Addr: addr, TLS: !strings.HasPrefix(url, "http://")}
}

// addTLSFiles adds the "ca" and "client" settings of a hosts.toml in dir to e.
func addTLSFiles(e *endpoint.Endpoint, settings map[string]any, dir string) {
	paths := func(value any) []string {
		files := stringList(asList(value))
		for i, file := range files {
			if file != "" && !filepath.IsAbs(file) {
				files[i] = filepath.Join(dir, file)
			}
		}
		return files
	}
	e.CAs = append(e.CAs, paths(settings["ca"])...)
	for _, client := range asList(settings["client"]) {
		var pair [2]string
		copy(pair[:], paths(client))
		e.KeyPairs = append(e.KeyPairs, pair)
	}
}

// addCertsDir adds the certificate files in dir to e, and reports whether dir exists.
func (c *clientMirrors) addCertsDir(e *endpoint.Endpoint, dir string) bool {
	settings, err := certificates(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return false
	}
	c.fail(err)
	addTLSFiles(e, settings, dir)
	return true
}

// installCA returns the command that copies a node's CA into dir.
func installCA(dir string, o Options) string {
	command := "install -D -m 644 " + endpoint.CAFile + " " + filepath.Join(dir, "dockchain.crt")
	if o.User == nil {
		return "sudo " + command
	}
	return command
}

// loadTOML returns the content of the file at path, which is empty if it is missing or cannot be read.
func (c *clientMirrors) loadTOML(path string) map[string]any {
	text, err := readConfig(path)
	c.fail(err)
	doc, err := parseTOML(text)
	if err != nil {
		c.fail(fmt.Errorf("%s: %w", path, err))
	}
	return doc
}

// addHostsDir adds the mirrors in certs/*/hosts.toml. It follows containerd's core/remotes/docker/config/hosts.go.
func (c *clientMirrors) addHostsDir(certs string) {
	names, err := subdirectories(certs)
	c.fail(err)
	for _, name := range names {
		c.folders = append(c.folders, hostOfFolder(name))
		path := filepath.Join(certs, name, hostsTOML)
		text, err := readConfig(path)
		c.fail(err)
		h, err := parseHostsConfig(text)
		if err != nil {
			c.fail(fmt.Errorf("%s: %w", path, err))
		}
		if server, ok := h.topLevel["server"].(string); ok && !strings.HasSuffix(endpointAt(server).Addr, "docker.io") {
			h.hosts = append(h.hosts, hostEntry{server, h.topLevel})
		}
		for _, host := range h.hosts {
			if can := stringList(host.settings["capabilities"]); can != nil && !slices.Contains(can, "pull") {
				continue
			}
			e := endpointAt(host.url)
			e.SkipVerify = host.settings["skip_verify"] == true
			addTLSFiles(&e, host.settings, filepath.Dir(path))
			if host.triesTLSFirst() {
				e.TLS, e.Fallback = true, true
			}
			c.add(hostOfFolder(name), path, e)
		}
	}
}

func dockerMirrors(o Options) (all []clientMirrors) {
	daemons, err := findDockerds(o)
	if err != nil {
		return []clientMirrors{{base: endpoint.Route{Client: "docker"}, err: err}}
	}
	if len(daemons) > 1 { // it is unclear which one would respond
		o.engine = ""
	}
	for _, d := range daemons {
		all = append(all, d.mirrors(o))
	}
	return all
}

// mirrors follows moby's daemon/hosts.go, and registry/service_v2.go for the classic image store. A running Engine's
// answer takes precedence over daemon.json, which it may not have loaded.
func (d dockerd) mirrors(o Options) clientMirrors {
	c := clientMirrors{base: endpoint.Route{Client: "docker", Source: d.certs}}
	if engine := queryEngine(o.engine); engine != nil {
		c.base.Classic, d.settings = !engine.readsHosts(), engine.settings()
		c.base.HTTPProxy, c.base.HTTPSProxy, c.base.NoProxy = engine.HTTPProxy, engine.HTTPSProxy, engine.NoProxy
		if o.User != nil && !versionAtLeast(engine.ServerVersion, 29, 5) {
			c.base.Obstacle = &endpoint.Obstacle{
				Cause: "rootless Docker before 29.5 has its own network", Fix: tryAPull, Unchecked: true,
			}
		}
	} else {
		c.fail(d.readSettings(record{}))
		c.base.Classic = !d.willReadHosts(programVersion(o, "dockerd"))
		if o.Root == "/" {
			c.base.Obstacle = &endpoint.Obstacle{
				Cause:     "its Engine cannot be asked for the settings in force",
				Fix:       "start Docker, and repeat this as a user who may run docker info",
				Unchecked: true,
			}
		}
	}
	const source = "the Docker Engine's registry-mirrors"
	if c.base.Classic {
		c.base.Source, c.base.Reload = source, d.nextStep
	} else {
		c.addHostsDir(d.certs)
		c.ignoredInsecure = d.ignoredInsecure()
	}
	if len(d.settings.Mirrors) > 0 && c.mirrors[defaultHostDir] != nil && !exists(d.certs, "docker.io") {
		c.mirrors["docker.io"] = c.mirrors[defaultHostDir] // hosts.toml takes precedence over registry-mirrors
	}
	for _, url := range d.settings.Mirrors {
		e := endpointAt(url)
		e.SkipVerify = IsLocal(e.Addr) || d.settings.isInsecure(e.Addr)
		dir := filepath.Join(d.certs, e.Addr)
		if !c.base.Classic { // the mirror shares the registry's HTTP client
			dir, e.Fallback = filepath.Join(d.certs, "docker.io"), e.SkipVerify
		}
		if !e.SkipVerify {
			c.addCertsDir(&e, dir)
		}
		r := c.add("docker.io", source, e)
		if r.Mirror = true; r.Classic {
			r.Trust = installCA(dir, o)
		}
	}
	return c
}

func containerdMirrors(o Options) (all []clientMirrors) {
	c := clientMirrors{base: endpoint.Route{Client: "containerd"}}
	if o.User != nil {
		c.base.Source = filepath.Join(o.User.Config, "containerd", "certs.d")
		c.addHostsDir(c.base.Source)
		return []clientMirrors{c}
	}
	for _, d := range distributions {
		if anyExists(o.Root, d.markerDirs...) {
			all = append(all, d.mirrors(o))
		}
	}
	if all != nil && !hasContainerd(o.Root) {
		return all
	}
	// If setup would change config.toml, the CRI plugin does not read the directory yet.
	var p Plan
	certs, err := planCRI(&p, o, record{})
	if c.fail(err) {
		return append(all, c)
	}
	if i := slices.IndexFunc(p.Files, func(f File) bool { return f.Action != Keep }); i >= 0 {
		c.base.Reload = "systemctl restart containerd"
		c.base.Obstacle = &endpoint.Obstacle{
			Cause:     "Kubernetes may ignore hosts.toml, because config_path in " + p.Files[i].Path + " is not one folder",
			Unchecked: true,
		}
	}
	c.base.Source = filepath.Join(o.Root, certs.read[0])
	for _, dir := range underRoot(o.Root, certs.read) {
		c.addHostsDir(dir)
	}
	return append(all, c)
}

// mirrors reads the hosts.toml files of the distribution's containerd. k3s and rke2 generate those when they start.
func (d distribution) mirrors(o Options) clientMirrors {
	c := clientMirrors{base: endpoint.Route{Client: d.name}}
	certs, err := d.hostsDir(&Plan{}, o, record{})
	if d.file != "" {
		certs = filepath.Join(d.templates, "certs.d")
		c.base.Reload = d.nextStep
		c.base.Trust = "name " + endpoint.CAFile + " as the node's tls.ca_file under configs in /" + d.file
	}
	if c.base.Source = filepath.Join(o.Root, certs); !c.fail(err) {
		c.addHostsDir(c.base.Source)
	}
	return c
}

// podmanMirrors follows containers-registries.conf(5) and containers-certs.d(5), which also apply to CRI-O.
func podmanMirrors(o Options) clientMirrors {
	c := clientMirrors{
		base: endpoint.Route{Client: "podman", Source: "the registries.conf files that it reads"},
	}
	own := filepath.Join(podmanDirs(o)[0], "certs.d")
	certs := []string{own, filepath.Join(systemDirs(o)[0], "certs.d"), filepath.Join(o.Root, dockerCerts)}
	replaced := map[string]endpoint.Route{} // mirrors that setup wrote
	for _, path := range c.podmanFiles(o) {
		for _, table := range asList(c.loadTOML(path)["registry"]) {
			prefix, _ := lookup(table, "prefix").(string)
			location, _ := lookup(table, "location").(string)
			registry := cmp.Or(prefix, location)
			if old := c.mirrors[registry]; len(old) > 1 && filepath.Base(old[0].Source) == podmanFile {
				replaced[registry] = old[0]
			}
			delete(c.mirrors, registry) // a later table replaces an earlier one
			for _, source := range append(asList(lookup(table, "mirror")), table) {
				location, _ := lookup(source, "location").(string)
				e, insecure := endpointAt(location), lookup(source, "insecure") == true
				e.Shell, e.SkipVerify, e.Fallback = true, insecure, insecure
				for _, dir := range certs {
					if location == registry || c.addCertsDir(&e, filepath.Join(dir, e.Addr)) {
						break
					}
				}
				c.add(registry, path, e).Trust = installCA(filepath.Join(own, e.Addr), o)
			}
		}
	}
	for registry, r := range replaced { // listed last, so that they are reported as bypassed
		c.mirrors[registry] = append(c.mirrors[registry], r)
	}
	return c
}

func hasOwnRegistriesConf(o Options) bool {
	return o.User != nil && exists(podmanDirs(o)[0], "registries.conf")
}

// podmanFiles returns registries.conf and its drop-ins, in the order in which podman reads them.
func (c *clientMirrors) podmanFiles(o Options) []string {
	dirs := slices.Compact(append(systemDirs(o)[:1], podmanDirs(o)...))
	files := []string{filepath.Join(dirs[0], "registries.conf")}
	if hasOwnRegistriesConf(o) {
		files[0] = filepath.Join(podmanDirs(o)[0], "registries.conf")
		if !versionAtLeast(programVersion(o, "podman"), 6, 0) { // the user's file also hides the system's drop-ins
			dirs = podmanDirs(o)
		}
	}
	for _, dir := range dirs {
		dir = filepath.Join(dir, "registries.conf.d")
		entries, err := os.ReadDir(dir)
		if !errors.Is(err, fs.ErrNotExist) {
			c.fail(err)
		}
		for _, e := range entries {
			if !e.IsDir() && strings.HasSuffix(e.Name(), ".conf") {
				files = append(files, filepath.Join(dir, e.Name()))
			}
		}
	}
	return files
}

// buildkitMirrors follows BuildKit's util/resolver/resolver.go.
func buildkitMirrors(o Options) clientMirrors {
	path := buildkitPath(o)
	c := clientMirrors{base: endpoint.Route{Client: "buildkit", Source: path, Reload: "restart buildkitd"}}
	registries := c.loadTOML(path)["registry"]
	for _, registry := range keysOf(registries) {
		for _, mirror := range stringList(lookup(registries, registry, "mirrors")) {
			e := endpointAt(mirror)
			settings, _ := lookup(registries, e.Addr).(map[string]any)
			plain := settings["http"] == true || (settings["http"] == nil && IsLocal(e.Addr))
			e.SkipVerify = settings["insecure"] == true
			e.TLS, e.Fallback, e.CAs = !plain || e.SkipVerify, plain && e.SkipVerify, stringList(settings["ca"])
			for _, pair := range asList(settings["keypair"]) {
				cert, _ := lookup(pair, "cert").(string)
				key, _ := lookup(pair, "key").(string)
				e.KeyPairs = append(e.KeyPairs, [2]string{cert, key})
			}
			for _, dir := range stringList(settings["tlsconfigdir"]) {
				c.addCertsDir(&e, dir)
			}
			c.add(registry, path, e).Trust = fmt.Sprintf("add ca = [%q] to [registry.%q] in %s", endpoint.CAFile, e.Addr, path)
		}
	}
	return c
}
