package setup

import (
	"path/filepath"
	"slices"
	"strings"
)

// distribution is a Kubernetes distribution with a bundled containerd that ignores /etc/containerd.
type distribution struct {
	name string
	// markerDirs detect the distribution: it is installed if any of them exists.
	markerDirs []string
	// file is the path of the distribution's registries.yaml, and certs is its directory of hosts.toml files. At most
	// one of the two is set.
	file, certs string
	// findCertsDir, if set, locates a hosts.toml directory that varies between installations.
	findCertsDir func(p *Plan, o Options, old record) (string, error)
	templates    string // directory that may hold a custom config.toml.tmpl
	nextStep     string
}

var distributions = []distribution{
	{name: "k3s", markerDirs: []string{"etc/rancher/k3s", "var/lib/rancher/k3s"},
		file: "etc/rancher/k3s/registries.yaml", templates: "var/lib/rancher/k3s/agent/etc/containerd",
		nextStep: "systemctl restart k3s (on agents k3s-agent)"},
	{name: "rke2", markerDirs: []string{"etc/rancher/rke2", "var/lib/rancher/rke2"},
		file: "etc/rancher/rke2/registries.yaml", templates: "var/lib/rancher/rke2/agent/etc/containerd",
		nextStep: "systemctl restart rke2-server (on agents rke2-agent)"},
	{name: "microk8s", markerDirs: []string{"var/snap/microk8s/current/args"},
		certs: "var/snap/microk8s/current/args/certs.d", nextStep: "microk8s reads hosts.toml at each pull"},
	{name: "k0s", markerDirs: []string{"etc/k0s", "var/lib/k0s"}, certs: k0sCerts, findCertsDir: k0sCertsDir, nextStep: "k0s reads hosts.toml at each pull"},
}

// planDistributions plans the changes for all installed Kubernetes distributions, and reports whether it found any.
// old is the undo record of the previous setup.
func planDistributions(p *Plan, o Options, old record) (bool, error) {
	var then []string
	found := false
	for _, d := range distributions {
		if !anyExists(o.Root, d.markerDirs...) {
			continue
		}
		found = true
		certs, err := d.hostsDir(p, o, old)
		if err != nil {
			return true, err
		}
		if certs != "" {
			then = append(then, d.name+" reads hosts.toml at each pull")
			if err := (hostDirs{read: []string{filepath.Join(o.Root, certs)}}).editAll(p, o, old); err != nil {
				return true, err
			}
		}
		if d.certs != "" || o.watch != notWatched {
			continue
		}
		then = append(then, d.nextStep)
		var left []string
		if o.Strict {
			err = d.planStrict(p, o, old)
		} else {
			mirrors := registriesYAML{o.url(o.Registry), d.mirroredHosts(p, o, old), &left}
			err = p.edit(filepath.Join(o.Root, d.file), mirrors, old)
		}
		if err != nil {
			return true, err
		}
		if len(left) > 0 {
			p.note("%s: the settings of %s were not changed: add the endpoint %q to them by hand",
				filepath.Join(o.Root, d.file), strings.Join(left, ", "), o.url(o.Registry))
		}
		templates, _ := filepath.Glob(filepath.Join(o.Root, d.templates, "config*.toml.tmpl"))
		for _, t := range templates {
			p.note("%s creates its containerd's config.toml from %s, which must keep config_path for this to work", d.name, t)
		}
	}
	if then != nil {
		p.Next = strings.Join(then, "; ")
	}
	return found, nil
}

// hostsDir returns the hosts.toml directory to edit, or "". k3s and rke2 regenerate theirs from registries.yaml on
// every start, so it is edited only with --watch. old is the undo record of the previous setup.
func (d distribution) hostsDir(p *Plan, o Options, old record) (string, error) {
	if d.findCertsDir != nil {
		return d.findCertsDir(p, o, old)
	}
	if d.certs != "" || o.watch == notWatched {
		return d.certs, nil
	}
	config := filepath.Join(o.Root, d.templates, "config.toml")
	c, err := openCRI(config, o.Root, old)
	if err == nil && c.configPath() == "" {
		p.note("%s has no config_path, so this %s reads no hosts.toml: "+
			"update it (to 1.26.13, 1.27.10, 1.28.6, 1.29.1 or later), or set up without --watch", config, d.name)
	}
	return c.configPath(), err
}

// hasContainerd reports whether a standalone containerd is installed under root.
func hasContainerd(root string) bool {
	return anyExists(root, "etc/containerd/config.toml", "usr/bin/containerd", "usr/local/bin/containerd")
}

func anyExists(root string, paths ...string) bool {
	return slices.ContainsFunc(paths, func(path string) bool { return exists(root, path) })
}
