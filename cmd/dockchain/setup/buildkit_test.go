package setup

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The node becomes BuildKit's first mirror, before the existing ones. Undo restores the file.
func TestBuildkit(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		text    string
		mirrors []string // of docker.io
	}{
		"no file":       {"", []string{"10.0.3.7:5000"}},
		"other things":  {"debug = true\n[worker.oci]\n  gc = true", []string{"10.0.3.7:5000"}},
		"no mirrors":    {"[registry.\"docker.io\"]\n  insecure = true # why\n\n[worker.oci]\n", []string{"10.0.3.7:5000"}},
		"mirrors":       {"[registry.\"docker.io\"]\n  mirrors = [\"a.example\", \"b.example/hub\"] # ours\n  http = true\n", []string{"10.0.3.7:5000", "a.example", "b.example/hub"}},
		"several lines": {"[registry.\"docker.io\"]\nmirrors = [\n  \"a.example\", # first\n  \"b.example\",\n]\n", []string{"10.0.3.7:5000", "a.example", "b.example"}},
		"already there": {"[registry.\"docker.io\"]\nmirrors = [\"a.example\", \"10.0.3.7:5000\"]\n[registry.\"10.0.3.7:5000\"]\nhttp = true\n", []string{"a.example", "10.0.3.7:5000"}},
		"windows":       {"debug = true\r\n[registry.\"docker.io\"]\r\nmirrors = [\"a.example\"]\r\n", []string{"10.0.3.7:5000", "a.example"}},
	} {
		files := map[string]string{"etc/buildkit/buildkitd.toml": tt.text}
		if tt.text == "" {
			files = nil
		}
		root := lay(t, files)
		before := tree(t, root)
		o := options(root)
		o.Registry, o.Mirror, o.Plain = "10.0.3.7:5000", "10.0.3.7:5005", true
		apply(t, "buildkit", o)
		apply(t, "buildkit", o) // again
		doc, err := parseTOML([]byte(read(t, filepath.Join(root, "etc/buildkit/buildkitd.toml"))))
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if got := stringList(lookup(doc, "registry", "docker.io", "mirrors")); !slices.Equal(got, tt.mirrors) {
			t.Errorf("%s: mirrors %q", name, got)
		}
		if got := stringList(lookup(doc, "registry", "quay.io", "mirrors")); !slices.Equal(got, []string{"10.0.3.7:5000"}) || lookup(doc, "registry", "10.0.3.7:5000", "http") != true {
			t.Errorf("%s: it says %v", name, doc)
		}
		undo(t, "buildkit", root)
		if d := cmp.Diff(before, tree(t, root)); d != "" {
			t.Errorf("%s: undone, it is not as before:\n%s", name, d)
		}
	}
}

func TestBuildkitRefuses(t *testing.T) {
	t.Parallel()
	for text, strict := range map[string]bool{"": true, "registry = 7\n": false, "[registry\n": false, "registry = {\"docker.io\" = {http = true}}\n": false} {
		root := lay(t, map[string]string{"etc/buildkit/buildkitd.toml": text})
		o := options(root)
		o.Strict = strict
		_, err := For("buildkit", o)
		if want := map[bool]error{true: ErrBuildersAskOthers, false: ErrUnreadable}[strict]; !errors.Is(err, want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// A remote node that runs with --serve is configured with plain HTTP.
func TestRemoteNode(t *testing.T) {
	t.Parallel()
	root := lay(t, nil)
	o := options(root)
	o.Registry, o.Mirror, o.Plain = "10.0.3.7:5000", "10.0.3.7:5005", true
	for client, want := range map[string]struct{ path, text string }{
		"docker":     {"etc/docker/daemon.json", `"http://10.0.3.7:5005"`},
		"containerd": {"etc/containerd/certs.d/quay.io/hosts.toml", `[host."http://10.0.3.7:5000"]`},
		"podman":     {"etc/containers/registries.conf.d/50-dockchain.conf", "location = \"10.0.3.7:5000/quay.io\"\ninsecure = true\n"},
	} {
		apply(t, client, o)
		if got := read(t, filepath.Join(root, want.path)); !strings.Contains(got, want.text) {
			t.Errorf("%s: %s", want.path, got)
		}
	}
}
