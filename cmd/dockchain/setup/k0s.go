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
	// k0sManagedMarker is in the containerd.toml that k0s writes itself, at each start.
	k0sManagedMarker = "# k0s_managed=true"
)

// k0sCertsDir gives the folder where the containerd of k0s looks for hosts.toml. k0s takes the
// files in containerd.d into its configuration, and has containerd start again when one
// changes. They must have its version: else it does not find the plugin's section in them.
func k0sCertsDir(p *Plan, o Options, old record) (string, error) {
	main := filepath.Join(o.Root, k0sConfig)
	text, err := readConfig(main)
	if err != nil {
		return "", err
	}
	if text != nil && !bytes.Contains(text, []byte(k0sManagedMarker)) { // it is the user's, and alone counts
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

// k0sConfiguredDir is the folder that a file of others names already.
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
