package setup

import (
	"bytes"
	"fmt"
	"path/filepath"
)

const (
	k0sConfig = "etc/k0s/containerd.toml"
	k0sFolder = "etc/k0s/containerd.d"
	k0sCerts  = "etc/k0s/containerd.d/certs.d"
	// k0sManagedMarker identifies a containerd.toml that k0s regenerates on every start.
	k0sManagedMarker = "# k0s_managed=true"
)

// k0sCertsDir returns the hosts.toml directory of k0s's containerd, and plans a drop-in to configure one if needed.
// k0s merges the files in containerd.d and restarts containerd when they change. A drop-in must use the main file's
// version, or k0s does not find its CRI section.
func k0sCertsDir(p *Plan, o Options, old record) (string, error) {
	main := filepath.Join(o.Root, k0sConfig)
	text, err := readConfig(main)
	if err != nil {
		return "", err
	}
	if text != nil && !bytes.Contains(text, []byte(k0sManagedMarker)) { // user-managed, so drop-ins are ignored
		certs, err := planCRIIn(main, p, o, old)
		if err != nil {
			return "", err
		}
		return certs.read[0], nil
	}
	ours := filepath.Join(o.Root, k0sFolder, "50-dockchain.toml")
	if dir, err := k0sConfiguredDir(ours, o, old); dir != "" || err != nil {
		return dir, err
	}
	doc, err := parseTOML(text)
	if err != nil {
		return "", fmt.Errorf("%s: %w", main, err)
	}
	version, ok := doc["version"].(int64)
	if !ok {
		version = 3
	}
	c := configPathEditor{table: criFile{version: version}.table(), value: "/" + k0sCerts}
	lines := fmt.Sprintf("version = %d\n\n%s%s\n", version, formatHeading(c.table), c.line())
	return k0sCerts, p.edit(ours, tomlBlock{lines: lines}, old)
}

// k0sConfiguredDir returns the hosts.toml directory (config_path) that k0s's containerd drop-in files set, or "". It
// skips the path ours, which is dockchain's own drop-in. old is the undo record of the previous setup.
func k0sConfiguredDir(ours string, o Options, old record) (string, error) {
	files, err := filepath.Glob(filepath.Join(o.Root, k0sFolder, "*.toml"))
	if err != nil {
		return "", err
	}
	dir := ""
	for _, path := range files {
		if path == ours {
			continue
		}
		c, err := openCRI(path, o.Root, old)
		if err != nil {
			return "", err
		}
		if said := filepath.SplitList(c.configPath()); len(said) > 0 {
			dir = said[0]
		}
	}
	return dir, nil
}
