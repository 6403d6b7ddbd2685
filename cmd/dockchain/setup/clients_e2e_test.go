//go:build e2e

package setup

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

// The real containerd accepts the edited file, whatever its original layout.
func TestContainerdReadsIt(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	t.Run("known", func(t *testing.T) { testContainerdReadsIt(t, exec.LookPath) })
	t.Run("unknown", func(t *testing.T) { testContainerdReadsIt(t, nil) }) // its version, as with --root
}

func testContainerdReadsIt(t *testing.T, look func(string) (string, error)) {
	const root = "/" // the sandbox's, because setup asks for containerd's version only there
	if err := os.MkdirAll("/etc/containerd/conf.d", 0o755); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{
		"version = 2\n",
		"# none yet",
		"root = '/x'\n",
		"[plugins.cri.registry]\nconfig_path = ''\n",
		"version = 2\n[" + v2 + "]\nregistry.headers = {}\n",
		"version = 2\n[" + v2 + ".registry.headers]\nx = ['y']\n",
		"version = 2\n[plugins]\n\"io.containerd.grpc.v1.cri\" = { registry = { config_path = \"\" } }\n",
		"version = 2\nimports = ['conf.d/*.toml']\n[" + v2 + "]\nsandbox_image = 'x'\n",
	} {
		write(t, root+mainConfig, text)
		write(t, root+"etc/containerd/conf.d/10.toml", "version = 2\n["+v2+"]\nsandbox_image = 'y'\n")
		o := options(root)
		o.Look = look
		apply(t, "containerd", o)
		cmd := exec.CommandContext(t.Context(), "containerd", "--config", mainConfig, "config", "dump")
		cmd.Dir = root
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		doc, err := parseTOML(out)
		if err != nil {
			t.Fatal(err)
		}
		dumped := criFile{doc: doc, version: 2}
		if version, _ := doc["version"].(int64); version > 2 {
			dumped.version = version
		}
		if dumped.registry(configPathKey) != defaultCerts {
			t.Errorf("%q: containerd has %v", text, dumped.registry())
		}
		undo(t, "containerd", root)
	}
}

// dockerd accepts what is written. Before Docker 23 it has no --validate, and setup must do without.
func TestDockerdReadsIt(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	root := lay(t, map[string]string{daemonJSON: `{"mtu": 1400, "log-opts": {"max-size": "10m"}}`})
	o := options(root)
	o.Look = exec.LookPath
	apply(t, "docker", o)
	sandbox.StartDaemon(t, exec.Command("dockerd", "--config-file", filepath.Join(root, daemonJSON)),
		func(ctx context.Context) error { return exec.CommandContext(ctx, "docker", "version").Run() })
	out, err := exec.CommandContext(t.Context(), "docker", "info", "--format", "{{.RegistryConfig.Mirrors}}").Output()
	if err != nil || !strings.Contains(string(out), o.Mirror) {
		t.Errorf("Docker's mirrors are %s, %v; want %s", out, err, o.Mirror)
	}
}
