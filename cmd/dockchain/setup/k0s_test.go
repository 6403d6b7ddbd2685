package setup

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// k0s gets a drop-in with the matching version, unless it already has a config_path.
func TestK0s(t *testing.T) {
	t.Parallel()
	const managed = k0sManagedMarker + "\n# placeholder\n"
	for name, c := range map[string]struct {
		files        map[string]string
		table, certs string // where config_path is, "" if nowhere new
	}{
		"installed":      {map[string]string{"etc/k0s/k0s.yaml": ""}, v3, k0sCerts},
		"version 3":      {map[string]string{k0sConfig: managed + "version = 3\n"}, v3, k0sCerts},
		"version 2":      {map[string]string{k0sConfig: managed + "version = 2\n"}, v2, k0sCerts},
		"set by a file":  {map[string]string{k0sConfig: managed + "version = 3\n", k0sFolder + "/cri.toml": "version = 3\n[" + v3 + ".registry]\nconfig_path = '/opt/certs'\n"}, "", "opt/certs"},
		"user's own":     {map[string]string{k0sConfig: "version = 3\n[" + v3 + ".registry]\nconfig_path = '/opt/certs'\n"}, "", "opt/certs"},
		"user's without": {map[string]string{k0sConfig: "version = 3\n"}, v3, "etc/containerd/certs.d"},
	} {
		root := lay(t, c.files)
		before := tree(t, root)
		p := apply(t, "containerd", options(root))
		written := ""
		for _, f := range p.Files {
			if filepath.Base(f.Path) != hostsTOML {
				written += f.Content
			}
		}
		if (written == "") != (c.table == "") || !strings.Contains(strings.ReplaceAll(written, `"`, "'"), strings.ReplaceAll(c.table, `"`, "'")) {
			t.Errorf("%s: %q", name, written)
		}
		if !exists(root, c.certs, "quay.io", hostsTOML) || exists(root, mainConfig) {
			t.Errorf("%s: %v", name, tree(t, root))
		}
		undo(t, "containerd", root)
		if d := cmp.Diff(before, tree(t, root)); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}
