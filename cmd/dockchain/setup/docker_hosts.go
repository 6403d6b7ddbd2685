package setup

import (
	"bytes"
	"encoding/json"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/setup/started"
)

// dockerd describes one Docker installation and its configuration paths.
type dockerd struct {
	root     string // file system root
	daemon   string // path of daemon.json
	certs    string // directory with HOST/hosts.toml and certificates
	data     string // default data root
	nextStep string // command that reloads daemon.json
	flags    started.Flags

	settings dockerSettings
}

// dockerSettings are the dockerd options, from daemon.json and flags, that affect registry access and the choice of
// image store.
type dockerSettings struct {
	Mirrors  []string        `json:"registry-mirrors"`
	Insecure []string        `json:"insecure-registries"`
	Features map[string]bool `json:"features"`
	Driver   string          `json:"storage-driver"`
	DataRoot string          `json:"data-root"`
	Remap    string          `json:"userns-remap"`
}

// readSettings fills d.settings from daemon.json and dockerd's flags. It ignores the previous setup's edits, which old
// records. Invalid JSON counts as empty here; editing the file reports the error.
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

// planHosts plans hosts.toml files for Docker with the containerd image store, so that pulls from all registries go
// through the node under their usual names. Docker reads these files as containerd does (moby, daemon/hosts.go), but
// ignores registry-mirrors and insecure-registries once a file names a mirror. Those settings are therefore copied
// into the file.
func (d dockerd) planHosts(p *Plan, o Options, old record) error {
	if o.Strict {
		p.note("until --undo, docker push reaches only the node and the registries named with --host")
		return d.planStrict(p, o, old)
	}
	if name := d.insecureLoopbackName(); o.AllHosts && name != "" {
		p.note("%s in /etc/hosts may be an insecure registry, so name your own registries with --host, "+
			"or add it with its port to insecure-registries", name)
		o.AllHosts = false
	}
	o = d.settings.keepingInsecure(p, o)
	if o.AllHosts && d.settings.hasInsecureLoopback() {
		portless := []string{"localhost", "127.0.0.1"} // with a port, containerd allows plain HTTP by itself
		o.Hosts, d.settings.Insecure = slices.Concat(o.Hosts, portless), slices.Concat(d.settings.Insecure, portless)
	}
	return d.hostDirs(o).editHosts(p, o, old)
}

// planStrict makes the node Docker's only source, and passes on insecure-registries.
func (d dockerd) planStrict(p *Plan, o Options, old record) error {
	if name := d.insecureLoopbackName(); name != "" {
		p.note("if %s in /etc/hosts is an insecure registry, add it with its port to insecure-registries, "+
			"and set up again", name)
	}
	for _, entry := range d.settings.Insecure {
		host := strings.ToLower(strings.TrimSuffix(hostOf(entry), "/"))
		if checkHost(host) != nil {
			p.note("the node does not get %s from insecure-registries: add it to its setting upstream.insecure", entry)
		} else if err := d.hostDirs(o).passOn(p, host, o, old); err != nil {
			return err
		}
	}
	return d.hostDirs(o).planStrict(p, o, old)
}

func (d dockerd) hostDirs(o Options) hostDirs {
	settings := d.settings.withoutMirrors(o.url(o.Registry), o.url(o.Mirror))
	dirs := hostDirs{read: []string{d.certs}, inherited: settings.hostsConfigFor}
	isInherited := func(f started.Flag) bool { return f.Name == "registry-mirror" || f.Name == "insecure-registry" }
	if !slices.ContainsFunc(d.flags, isInherited) {
		dirs.daemon = d.daemon
	}
	return dirs
}

// hasInsecureLoopback reports whether Docker treats all names of loopback as insecure. With the containerd image store
// it does so only if it has any mirror or insecure registry.
func (s dockerSettings) hasInsecureLoopback() bool { return len(s.Mirrors)+len(s.Insecure) > 0 }

// insecureLoopbackName returns a name that the user gave to loopback and did not list in insecure-registries, or "".
// A _default would make it secure, and it can get no folder, because its port is unknown.
func (d dockerd) insecureLoopbackName() string {
	if !d.settings.hasInsecureLoopback() {
		return ""
	}
	text, _ := readConfig(filepath.Join(d.root, "etc/hosts")) // an unreadable file names nothing
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "#")
		fields := strings.Fields(line)
		if len(fields) == 0 || !net.ParseIP(fields[0]).IsLoopback() {
			continue
		}
		for _, name := range fields[1:] {
			lists := func(entry string) bool { return strings.HasPrefix(hostOf(entry)+":", name+":") }
			if !d.isStandardName(name, fields[0]) && !slices.ContainsFunc(d.settings.Insecure, lists) {
				return name
			}
		}
	}
	return ""
}

// isStandardName reports whether the system itself lists name for the loopback address addr in /etc/hosts.
func (d dockerd) isStandardName(name, addr string) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	if slices.ContainsFunc([]string{"localhost", "ip6-", "ipv6-"}, hasPrefix) {
		return true
	}
	saved, _ := readConfig(filepath.Join(d.root, "etc/hostname")) // either name may be unknown
	current, _ := os.Hostname()
	short, _, hasDomain := strings.Cut(name, ".")
	isMachine := func(own string) bool { return strings.HasPrefix(strings.TrimSpace(own)+".", short+".") }
	return (isMachine(current) || isMachine(string(saved))) && (!hasDomain || addr != "127.0.0.1")
}

// keepingInsecure returns o such that a _default does not override insecure-registries: each of those gets its own
// folder. A range of addresses cannot, and so rules out all registries that are not named.
func (s dockerSettings) keepingInsecure(p *Plan, o Options) Options {
	if !o.AllHosts && !slices.Contains(o.Hosts, defaultHostDir) {
		return o
	}
	o.Hosts = slices.Clone(o.Hosts)
	for _, entry := range s.Insecure {
		host := strings.TrimSuffix(hostOf(entry), "/")
		if _, _, err := net.ParseCIDR(entry); err == nil {
			p.note("insecure-registries has the range %s, so name your own registries with --host", entry)
			o.AllHosts = false
			o.Hosts = slices.DeleteFunc(o.Hosts, func(h string) bool { return h == defaultHostDir })
		} else if checkHost(strings.ToLower(host)) == nil && !slices.Contains(o.Hosts, host) {
			o.Hosts = append(o.Hosts, host)
		}
	}
	if o.AllHosts {
		p.note("Docker now ignores new entries in insecure-registries until you set up again")
	}
	return o
}

// ignoredInsecure returns the entries of insecure-registries that a mirror in _default overrides.
func (d dockerd) ignoredInsecure() (entries []string) {
	for _, entry := range d.settings.Insecure {
		host := strings.TrimSuffix(hostOf(entry), "/")
		network, _ := netip.ParsePrefix(entry) // the Engine always lists loopback
		if !network.Addr().IsLoopback() && !IsLocal(host) && !anyExists(d.certs, foldersOfHost(host)...) {
			entries = append(entries, entry)
		}
	}
	slices.Sort(entries)
	return entries
}

// withoutMirrors returns s without the given mirror URLs, which are the node's own.
func (s dockerSettings) withoutMirrors(urls ...string) dockerSettings {
	s.Mirrors = slices.DeleteFunc(slices.Clone(s.Mirrors), func(m string) bool { return slices.Contains(urls, strings.TrimSuffix(m, "/")) })
	return s
}

// hostsConfigFor translates the daemon settings for host into their hosts.toml equivalent.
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

// isInsecure reports whether host matches insecure-registries, by name or by CIDR range.
func (s dockerSettings) isInsecure(host string) bool {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		name = host
	}
	ip, _ := netip.ParseAddr(name)
	return slices.ContainsFunc(s.Insecure, func(i string) bool {
		i = strings.TrimSuffix(hostOf(i), "/")
		network, err := netip.ParsePrefix(i)
		return i == host || (err == nil && network.Contains(ip))
	})
}

// findDockerds returns the Docker installations to configure: rootless, or else snap and system-wide.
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
