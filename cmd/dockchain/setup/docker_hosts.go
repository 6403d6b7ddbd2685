package setup

import (
	"bytes"
	"encoding/json"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/setup/started"
)

// dockerd is one installation of Docker, with the places where it reads.
type dockerd struct {
	root     string // where its file system begins
	daemon   string // daemon.json
	certs    string // HOST/hosts.toml, and certificates
	data     string // images, unless a setting says otherwise
	nextStep string // what makes it heed daemon.json
	flags    started.Flags

	settings dockerSettings
}

// dockerSettings are those of daemon.json and the flags that decide how registries are asked.
type dockerSettings struct {
	Mirrors  []string        `json:"registry-mirrors"`
	Insecure []string        `json:"insecure-registries"`
	Features map[string]bool `json:"features"`
	Driver   string          `json:"storage-driver"`
	DataRoot string          `json:"data-root"`
	Remap    string          `json:"userns-remap"`
}

// readSettings reads them, without what an earlier setup wrote. A text that cannot be read has
// none: whoever changes it tells why.
func (d *dockerd) readSettings(old record) error {
	text, err := old.original(d.daemon)
	if err != nil {
		return err
	}
	_ = json.Unmarshal(bytes.TrimPrefix(text, byteOrderMark), &d.settings)
	for _, f := range d.flags {
		switch {
		case !f.Sure:
		case f.Name == "registry-mirror":
			d.settings.Mirrors = append(d.settings.Mirrors, f.Value)
		case f.Name == "insecure-registry":
			d.settings.Insecure = append(d.settings.Insecure, f.Value)
		case f.Name == "storage-driver":
			d.settings.Driver = f.Value
		case f.Name == "data-root":
			d.settings.DataRoot = f.Value
		case f.Name == "userns-remap":
			d.settings.Remap = f.Value
		}
	}
	return nil
}

// planHosts has a Docker with containerd's image store ask the node for all registries, under
// their own names. It reads hosts.toml as containerd does (moby, daemon/hosts.go), but passes
// over registry-mirrors and insecure-registries for a registry whose file names a mirror. So
// what these say for it goes into that file.
func (d dockerd) planHosts(p *Plan, o Options, old record) error {
	dirs := hostDirs{read: []string{d.certs}, inherited: d.settings.withoutMirrors(o.url(o.Registry), o.url(o.Mirror)).hostsConfigFor}
	if o.Strict {
		p.note("until --undo, docker push reaches only the node and the registries named with --host")
		return dirs.planStrict(p, o, old)
	}
	for _, h := range o.Hosts {
		if err := dirs.edit(p, h, o.url(o.Registry), old); err != nil {
			return err
		}
	}
	return nil
}

// withoutMirrors leaves out mirrors that are the node itself.
func (s dockerSettings) withoutMirrors(urls ...string) dockerSettings {
	s.Mirrors = slices.DeleteFunc(slices.Clone(s.Mirrors), func(m string) bool { return slices.Contains(urls, strings.TrimSuffix(m, "/")) })
	return s
}

// hostsConfigFor is what the settings say for a registry, in the words of hosts.toml.
func (s dockerSettings) hostsConfigFor(host string) hostsConfig {
	var h hostsConfig
	if s.isInsecure(host) { // TLS with any certificate, and then plain HTTP
		h.topLevel = map[string]any{"server": "http://" + host, "skip_verify": true}
	}
	if host != "docker.io" {
		return h
	}
	for _, m := range s.Mirrors {
		m = strings.TrimSuffix(m, "/")
		settings := map[string]any{"capabilities": []any{"pull", "resolve"}}
		if name, _, _ := strings.Cut(hostOf(m), "/"); s.isInsecure(name) {
			settings["skip_verify"] = true
		}
		h.hosts = append(h.hosts, hostEntry{m, settings})
	}
	return h
}

// isInsecure tells whether a host is among insecure-registries, by its name or its network.
func (s dockerSettings) isInsecure(host string) bool {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		name = host
	}
	ip, _ := netip.ParseAddr(name)
	return slices.ContainsFunc(s.Insecure, func(i string) bool {
		i = strings.TrimSuffix(hostOf(i), "/")
		network, err := netip.ParsePrefix(i)
		return i == host || err == nil && network.Contains(ip)
	})
}

// findDockerds are the installations whose files are to be written.
func findDockerds(o Options) ([]dockerd, error) {
	if o.User != nil {
		flags, err := started.RootlessDockerd(filepath.Join(o.User.Config, "systemd", "user"), readConfig)
		dir := filepath.Join(o.User.Config, "docker")
		return []dockerd{{
			root: o.Root, daemon: filepath.Join(dir, "daemon.json"), certs: filepath.Join(dir, "certs.d"),
			data: filepath.Join(o.User.Home, ".local", "share", "docker"), nextStep: nextRootless, flags: flags,
		}}, err
	}
	var all []dockerd
	if snap := filepath.Join(o.Root, "var/snap/docker"); exists(snap, "current") {
		all = append(all, dockerd{
			root: o.Root, daemon: filepath.Join(snap, "current/config/daemon.json"), certs: filepath.Join(snap, "current", dockerCerts),
			data: filepath.Join(snap, "common/var-lib-docker"), nextStep: nextSnap,
		})
		if !hasDocker(o.Root) {
			return all, nil
		}
	}
	flags, err := started.Dockerd(o.Root, readConfig)
	if err != nil {
		return nil, err
	}
	d := dockerd{
		root: o.Root, daemon: filepath.Join(o.Root, "etc/docker/daemon.json"), certs: filepath.Join(o.Root, dockerCerts),
		data: filepath.Join(o.Root, "var/lib/docker"), nextStep: nextSteps["docker"], flags: flags,
	}
	if f, ok := flags.Find("config-file"); ok && filepath.IsAbs(f.Value) {
		d.daemon = filepath.Join(o.Root, f.Value)
	}
	return append(all, d), nil
}
