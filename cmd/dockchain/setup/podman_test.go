package setup

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Registries with existing podman settings are skipped, because the drop-in would replace them.
func TestPodmanKeepsSettings(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"location":  "[[registry]]\nlocation = 'quay.io'\nblocked = true\n",
		"wildcard":  "[[registry]]\nprefix = '*.io'\ninsecure = true\n",
		"version 1": "[registries.insecure]\nregistries = ['quay.io']\n",
	} {
		root := lay(t, map[string]string{"etc/containers/registries.conf": text})
		o := options(root)
		o.Hosts = []string{"quay.io", "ghcr.example"}
		p := apply(t, "podman", o)
		if got := p.Files[0].Content; strings.Contains(got, "quay.io") || !strings.Contains(got, "ghcr.example") || !strings.Contains(p.Notes[0], "quay.io") {
			t.Errorf("%s: %q, %q", name, got, p.Notes)
		}
		o.User = &User{Home: filepath.Join(root, "home"), Config: filepath.Join(root, "home", ".config")}
		if p := apply(t, "podman", o); strings.Contains(p.Files[0].Content, "quay.io") {
			t.Errorf("%s: a user's: %q", name, p.Files[0].Content)
		}
	}
}

// Per-user files are written for both Podman 6 (XDG_CONFIG_HOME) and earlier versions (~/.config), and distribution
// defaults are respected.
func TestPodmanOfAllVersions(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{
		"usr/share/containers/registries.conf.d/10-mine.conf":         "[[registry]]\nlocation = 'quay.io'\nblocked = true\n",
		"etc/containers/registries.rootless.conf.d/1000/10-mine.conf": "[[registry]]\nlocation = 'ghcr.io'\n",
		"etc/containers/registries.conf.d/" + podmanFile:              "[[registry]]\nlocation = 'docker.io'\n", // a setup of the machine's
		"usr/share/containers/policy.json":                            strings.ReplaceAll(policies[1], "quay.io", "docker.io"),
		"usr/share/containers/registries.conf":                        "[[registry]]\nlocation = 'gcr.io'\n",
		"etc/containers/registries.conf":                              "",
		"home/.config/containers/storage.conf":                        "",
	})
	o := options(root)
	o.Hosts = []string{"docker.io", "quay.io", "ghcr.io", "gcr.io"}
	o.User = &User{Home: filepath.Join(root, "home"), Config: filepath.Join(root, "xdg")}
	before := tree(t, root)
	for _, strict := range []bool{false, true} {
		o.Strict = strict
		p := apply(t, "podman", o)
		for _, dir := range []string{"home/.config", "xdg"} {
			text := read(t, filepath.Join(root, dir, "containers/registries.conf.d", podmanFile))
			for host, want := range map[string]bool{"docker.io": true, "quay.io": false, "gcr.io": true} {
				if strings.Contains(text, "location = \"localhost:5000/"+host+"\"") != want {
					t.Errorf("strict %v, %s: %s: %s\n%q", strict, dir, host, text, p.Notes)
				}
			}
			if strict && !strings.Contains(read(t, filepath.Join(root, dir, "containers/policy.json")), `"signedBy"`) {
				t.Errorf("%s: the rules of the machine are gone", dir)
			}
		}
	}
	p, err := UndoAt("podman", o)
	if err == nil {
		err = p.Apply()
	}
	if d := cmp.Diff(before, tree(t, root)); err != nil || d != "" {
		t.Errorf("%v: %s", err, d)
	}
}
