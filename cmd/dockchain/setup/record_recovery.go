package setup

import (
	"bytes"
	"path/filepath"
)

// recoverRecord reconstructs the lost data for undoing the setup of client, a container runtime. It searches the
// runtime's files for dockchain's marker comments, and daemon.json for the mirror URL. dir is the directory where the
// record belongs.
func recoverRecord(client, dir string, o Options) (record, error) {
	r := record{dir: dir}
	if client == dockerEarly || client == containerdEarly || client == snapshotterRecord {
		r.Files = recoverSnapshotterFiles(client, o.Root)
		return r, nil
	}
	for _, name := range append(candidateGlobs(client, o), filepath.Join(o.passedOnDir(client), "*")) {
		paths, err := filepath.Glob(name)
		if err != nil {
			return r, err
		}
		for _, path := range paths {
			text, err := readConfig(path)
			if err != nil {
				return r, err
			}
			if path == UnitOf(o.Root) && parseMountsUnit(text).flags[podmanFlag] == "" {
				continue // the service runs only for containerd
			}
			w := recordedFile{Path: path}
			if client == "docker" && filepath.Base(path) == "daemon.json" {
				w.Added = []string{o.url(o.Mirror)}
				if o.Mirror != "" && bytes.Contains(text, []byte(`"`+w.Added[0]+`"`)) {
					r.Files = append(r.Files, w)
				}
			} else if bytes.Contains(text, []byte("# dockchain setup: ")) {
				r.Files = append(r.Files, w)
				if filepath.Base(path) == hostsTOML { // an empty folder would hide _default
					r.Made = append(r.Made, filepath.Dir(path))
				}
			}
		}
	}
	return r, nil
}

// candidateGlobs are patterns for the files that a setup may have changed.
func candidateGlobs(client string, o Options) []string {
	etc := filepath.Join(o.Root, "etc")
	if o.User != nil {
		etc = o.User.Config
	}
	switch client {
	case "docker":
		var files []string
		for _, dir := range []string{
			filepath.Join(etc, "docker"),
			filepath.Join(o.Root, "var/snap/docker/current/config"),
			filepath.Join(o.Root, "var/snap/docker/current/etc/docker"),
		} {
			files = append(files, filepath.Join(dir, "daemon.json"), filepath.Join(dir, "certs.d", "*", hostsTOML),
				filepath.Join(dir, "certs.d", pushCAFile))
		}
		return files
	case EarlyClient:
		return []string{UnitOf(o.Root), storageConf(o.Root), storageDropIn(o.Root)}
	case "podman":
		var files []string
		for _, dir := range podmanDirs(o) {
			files = append(files, filepath.Join(dir, "registries.conf.d", podmanFile))
		}
		return files
	}
	if client == "buildkit" {
		return []string{buildkitPath(o)}
	}
	files := []string{
		filepath.Join(etc, "containerd", "config.toml"),
		filepath.Join(etc, "containerd", "conf.d", "*.toml"),
		filepath.Join(etc, "containerd", "certs.d", "*", hostsTOML),
		filepath.Join(etc, "containerd", "certs.d", nodeCAFile),
		filepath.Join(etc, "containerd", "certs.d", pushCAFile),
	}
	if o.User == nil {
		files = append(files, filepath.Join(o.Root, k0sConfig), filepath.Join(o.Root, k0sFolder, "*.toml"))
		for _, d := range distributions {
			if d.file != "" {
				files = append(files, filepath.Join(o.Root, d.file), filepath.Join(o.Root, d.templates, "certs.d", "*", hostsTOML))
			} else {
				files = append(files, filepath.Join(o.Root, d.certs, "*", hostsTOML))
			}
		}
	}
	return files
}
