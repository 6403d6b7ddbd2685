package doctor

import (
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
)

func TestCoverage(t *testing.T) {
	t.Parallel()
	const (
		daemon = "etc/docker/daemon.json"
		store  = `{"features": {"containerd-snapshotter": true}`
		own    = "warn .* bypasses the node for own.lan you .*"
	)
	type files = map[string]string
	for name, c := range map[string]struct {
		client        string
		all, strict   bool
		before, after files // the setup
		want          string
	}{
		"all":      {client: "containerd", all: true},
		"some":     {client: "containerd", want: own + "setup containerd"},
		"strict":   {client: "podman", strict: true},
		"podman":   {client: "podman", all: true, want: own + "podman --host docker.io --host own.lan"},
		"buildkit": {client: "buildkit", all: true, want: own + "--host own.lan; then restart buildkitd"},
		"classic":  {client: "docker", all: true, want: own + "classic image store.*"},
		"new folder": {
			client: "containerd", all: true, after: files{"etc/containerd/certs.d/own.lan/ca.crt": ""}, want: own,
		},
		"new insecure registry": {
			client: "docker", all: true,
			before: files{daemon: store + `, "insecure-registries": ["old:1"]}`},
			after:  files{daemon: store + `, "insecure-registries": ["old:1", "new:1", "127.0.0.0/8"]}`},
			want:   "warn docker ignores insecure-registries for new:1 .*setup docker",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := setup.Options{Root: t.TempDir(), Registry: "127.0.0.1:5000", Mirror: "127.0.0.1:5005"}
			o.Hosts, o.AllHosts, o.Strict = []string{"docker.io"}, c.all, c.strict
			lay := func(all files) {
				for path, text := range all {
					write(t, filepath.Join(o.Root, path), text, 0o600)
				}
			}
			lay(c.before)
			plan, err := setup.For(c.client, o)
			if err == nil {
				err = plan.Apply()
			}
			if err != nil {
				t.Fatal(err)
			}
			lay(c.after)
			route := setup.Surroundings{}.Routes(o)[0]
			wantLines(t, coverageLines(route, []string{"own.lan", "docker.io", "localhost:5001", "own.lan"}), c.want)
		})
	}
}
