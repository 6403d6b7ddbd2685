package setup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func wantBypass(t *testing.T, o Options, cause, fix string, broken bool) {
	t.Helper()
	got := Surroundings{}.Bypasses(o)
	if len(got) != 1 || !strings.Contains(got[0].Cause, cause) || !strings.Contains(got[0].Fix, fix) ||
		got[0].Broken != broken {
		t.Errorf("got %+v, want cause %q, fix %q, broken %t", got, cause, fix, broken)
	}
}

func wantNoBypass(t *testing.T, o Options) {
	t.Helper()
	if got := (Surroundings{}).Bypasses(o); len(got) > 0 {
		t.Errorf("got %+v, want none", got)
	}
}

func TestBypasses(t *testing.T) {
	t.Parallel()
	for _, client := range []string{"docker", "containerd", "podman"} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			root := lay(t, map[string]string{daemonJSON: withContainerd, "usr/bin/" + client: ""})
			o, fix := options(root), "sudo dockchain setup "+client+" --strict"
			wantBypass(t, o, "not set up", fix, false)
			apply(t, client, o)
			wantBypass(t, o, "falls back", fix, false)
			apply(t, client, strictly(root))
			wantNoBypass(t, o)
			o.Registry = "127.0.0.1:6000"
			wantBypass(t, o, "another node", fix, false)
		})
	}
	o := options(lay(t, map[string]string{"usr/bin/buildkitd": ""}))
	wantBypass(t, o, "always falls back", "localhost:5000/docker.io/", false)
}

func TestBrokenStrictSetup(t *testing.T) {
	t.Parallel()
	released := wrapInMarkers(strictMarker + `server = "http://127.0.0.1:5000"
[host."http://127.0.0.1:5000"]
  capabilities = ["pull", "resolve"]
[host."https://quay.io"]
  capabilities = ["push"]
`)
	for name, tt := range map[string]struct{ path, text, cause string }{
		"an earlier release": {dockerQuay, released, "lists quay.io"},
		"a new folder":       {"etc/docker/certs.d/new.example/ca.crt", "x", "new.example/hosts.toml is missing"},
		"no default":         {"etc/docker/certs.d/_default/hosts.toml", "", "_default/hosts.toml is missing"},
		"another store":      {daemonJSON, `{"storage-driver": "overlay2"}`, "classic image store"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := lay(t, map[string]string{daemonJSON: withContainerd})
			o := strictly(root)
			apply(t, "docker", o)
			if err := os.MkdirAll(filepath.Join(root, filepath.Dir(tt.path)), 0o755); err != nil {
				t.Fatal(err)
			}
			write(t, filepath.Join(root, tt.path), tt.text)
			wantBypass(t, o, tt.cause, "sudo dockchain setup docker --strict", true)
			write(t, filepath.Join(root, daemonJSON), withContainerd)
			apply(t, "docker", o)
			wantNoBypass(t, o)
		})
	}
}
