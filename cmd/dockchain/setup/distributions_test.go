package setup

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The node becomes the first k3s endpoint, before the existing ones.
func TestRegistriesYAML(t *testing.T) {
	t.Parallel()
	const file, ours = "etc/rancher/k3s/registries.yaml", "http://127.0.0.1:5000"
	own := []string{ours}
	for name, c := range map[string]struct {
		text string
		want map[string][]string // of docker.io and quay.io
		left string              // told to be done by hand
	}{
		"none":             {"", map[string][]string{"docker.io": own, "quay.io": own}, ""},
		"other settings":   {"configs:\n  registry.lan:\n    auth:\n      username: me", map[string][]string{"docker.io": own, "quay.io": own}, ""},
		"a mirror":         {"mirrors:\n    docker.io:\n        endpoint:\n        - https://m.example\n", map[string][]string{"docker.io": {ours, "https://m.example"}, "quay.io": own}, ""},
		"one for all":      {"mirrors:\n  \"*\":\n    endpoint:\n      - https://m.example\n", map[string][]string{"docker.io": {ours, "https://m.example"}, "quay.io": {ours, "https://m.example"}}, ""},
		"nothing below it": {"mirrors:\nconfigs: {}\n", map[string][]string{"docker.io": own, "quay.io": own}, ""},
		"in one line":      {"mirrors:\n  docker.io: {endpoint: [https://m.example]}\n", map[string][]string{"docker.io": {"https://m.example"}, "quay.io": own}, "docker.io"},
		"rewritten":        {"mirrors:\n  docker.io:\n    endpoint:\n      - https://m.example\n    rewrite:\n      a: b\n", map[string][]string{"docker.io": {"https://m.example"}, "quay.io": own}, "docker.io"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := lay(t, map[string]string{"etc/rancher/k3s/k3s.yaml": ""})
			path := filepath.Join(root, file)
			if c.text != "" {
				write(t, path, c.text)
			}
			before := tree(t, root)
			p := apply(t, "containerd", options(root))
			var is struct{ Mirrors map[string]mirrorYAML }
			if err := decodeYAML([]byte(read(t, path)), &is); err != nil {
				t.Fatal(err)
			}
			got := map[string][]string{"docker.io": is.Mirrors["docker.io"].Endpoint, "quay.io": is.Mirrors["quay.io"].Endpoint}
			if d := cmp.Diff(c.want, got); d != "" {
				t.Errorf("%s\n%s", d, read(t, path))
			}
			if c.left != "" && !slices.ContainsFunc(p.Notes, func(n string) bool { return strings.Contains(n, "settings of "+c.left) }) {
				t.Errorf("notes %q", p.Notes)
			}
			if _, err := readConfig(filepath.Join(root, mainConfig)); err != nil || exists(root, mainConfig) {
				t.Errorf("%s was written: %v", mainConfig, err)
			}
			edited := read(t, path) + "\n# edited\n"
			write(t, path, edited)
			if u, err := Undo("containerd", root); err != nil || !strings.HasPrefix(u.Next, "systemctl restart k3s") {
				t.Errorf("then %q, %v", u.Next, err)
			}
			undo(t, "containerd", root)
			if got, want := strings.ReplaceAll(read(t, path), "\n", ""), strings.ReplaceAll(c.text, "\n", "")+"# edited"; got != want && got != "mirrors:# edited" && got != strings.TrimSuffix(want, "# edited")+"mirrors:# edited" {
				t.Errorf("undone: %q, want %q", got, want)
			}
			write(t, path, c.text)
			apply(t, "containerd", options(root))
			undo(t, "containerd", root)
			if d := cmp.Diff(before, tree(t, root)); d != "" && c.text != "" {
				t.Error(d)
			}
		})
	}
	root := lay(t, map[string]string{file: "mirrors: {}\n"})
	if _, err := For("containerd", options(root)); !errors.Is(err, ErrUnreadable) {
		t.Errorf("in one line: %v", err)
	}
}

// registries.yaml is edited correctly with every line ending that YAML allows.
func TestRegistriesYAMLAsSaved(t *testing.T) {
	t.Parallel()
	const ours = "http://127.0.0.1:5000"
	for _, text := range []string{
		"mirrors:\r\n  docker.io:\r\n    endpoint:\r\n      - https://m.example\r\n",
		"# a\r\r\nmirrors:\r\r\n  docker.io:\r\r\n    endpoint:\r\r\n      - https://m.example\r\r\n",
		"# old\rmirrors:\n  docker.io:\n    endpoint:\n      - https://m.example\n",
		"mirrors:\r  docker.io:\r    endpoint:\r      - https://m.example",
		"\ufeff# a\u2028mirrors:\u0085  docker.io:\n    endpoint:\n      - https://m.example\n",
	} {
		root := lay(t, map[string]string{"etc/rancher/k3s/registries.yaml": text})
		before := tree(t, root)
		apply(t, "containerd", options(root))
		var is struct{ Mirrors map[string]mirrorYAML }
		after := read(t, filepath.Join(root, "etc/rancher/k3s/registries.yaml"))
		err := decodeYAML([]byte(after), &is)
		if d := cmp.Diff([]string{ours, "https://m.example"}, is.Mirrors["docker.io"].Endpoint); err != nil || d != "" || !slices.Equal(is.Mirrors["quay.io"].Endpoint, []string{ours}) {
			t.Errorf("%q became %q: %v: %s", text, after, err, d)
		}
		undo(t, "containerd", root)
		if d := cmp.Diff(before, tree(t, root)); d != "" {
			t.Errorf("%q: %s", text, d)
		}
	}
}

func TestMicroK8s(t *testing.T) {
	t.Parallel()
	const dir = "var/snap/microk8s/current/args/certs.d/docker.io/hosts.toml"
	root := lay(t, map[string]string{dir: "server = \"https://docker.io\"\n\n[host.\"https://registry-1.docker.io\"]\n  capabilities = [\"pull\", \"resolve\"]\n"})
	p := apply(t, "containerd", options(root))
	if text := read(t, filepath.Join(root, dir)); strings.Index(text, "127.0.0.1:5000") > strings.Index(text, "registry-1") || exists(root, "etc/containerd") {
		t.Errorf("%q, %v", text, p.Files)
	}
}
