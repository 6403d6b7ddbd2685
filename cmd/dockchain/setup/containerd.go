package setup

import (
	"path/filepath"
	"strings"
)

// planContainerd plans a hosts.toml for each registry. containerd then tries the node first, naming the upstream
// registry in the ?ns= parameter. old is the undo record of the previous setup.
func planContainerd(p *Plan, o Options, old record) error {
	if o.User != nil {
		p.Next = "nothing: nerdctl reads hosts.toml at each pull"
		p.note("nerdctl before 2.0 pulls from a separate network, where 127.0.0.1 is not this machine")
		return hostDirs{
			read:  []string{filepath.Join(o.User.Config, "containerd", "certs.d")},
			extra: []string{filepath.Join(o.User.Config, "docker", "certs.d")},
		}.editAll(p, o, old)
	}
	if others, err := planDistributions(p, o, old); err != nil || (others && !hasContainerd(o.Root)) {
		return err
	}
	certs, err := planCRI(p, o, old)
	if err != nil {
		return err
	}
	d := hostDirs{read: underRoot(o.Root, certs.read), extra: append(underRoot(o.Root, certs.before), filepath.Join(o.Root, dockerCerts))}
	if len(certs.read) > 1 {
		p.note("config_path names several folders (%s), but then containerd 2.1.0 to 2.3.4 reads none of them: name only one", strings.Join(certs.read, ":"))
	}
	p.note("with ctr, add the folder: ctr images pull --hosts-dir %s quay.io/ORG/APP:TAG", certs.read[0])
	if o.Strict {
		p.note("without --hosts-dir, ctr bypasses the node; Kubernetes and nerdctl do not")
	}
	if err := d.editAll(p, o, old); err != nil || o.Strict {
		return err
	}
	return d.migrate(p, underRoot(o.Root, certs.before), old)
}

// underRoot returns paths with root prepended to each.
func underRoot(root string, paths []string) []string {
	all := make([]string, len(paths))
	for i, path := range paths {
		all[i] = filepath.Join(root, path)
	}
	return all
}

// localName rewrites 127.0.0.1:PORT as localhost:PORT.
func localName(addr string) string {
	if port, ok := strings.CutPrefix(addr, "127.0.0.1:"); ok {
		return "localhost:" + port
	}
	return addr
}
