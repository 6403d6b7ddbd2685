package setup

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/testenv"
)

// program is a client's own that says no to files with a word in them.
func program(t *testing.T, word string) func(string) (string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "program")
	script := "#!/bin/sh\ncase \"$1\" in --help) echo '--validate config'; exit;; esac\nfor f; do if [ -f \"$f\" ] && grep -q '" + word + "' \"$f\"; then echo 'it will not do'; exit 1; fi; done\n"
	if err := os.WriteFile(path, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	return func(string) (string, error) { return path, nil }
}

// What the client's program does not take is not written, nor anything else.
func TestProgramSaysNo(t *testing.T) {
	t.Parallel()
	for client, file := range map[string]string{"docker": daemonJSON, "containerd": mainConfig} {
		root := lay(t, map[string]string{file: "\n"})
		before := tree(t, root)
		for word, refused := range map[string]bool{"certs.d\\|5005": true, "": false, "no such word": false} {
			o := options(root)
			o.Look = program(t, word)
			p, err := For(client, o)
			if err != nil {
				t.Fatal(err)
			}
			if err = p.Apply(); errors.Is(err, ErrWouldFail) != refused || refused != (err != nil && strings.Contains(err.Error(), "it will not do")) {
				t.Errorf("%s, %q: %v", client, word, err)
			}
			if !refused {
				undo(t, client, root)
			}
			if d := cmp.Diff(before, tree(t, root)); d != "" {
				t.Errorf("%s, %q: %s", client, word, d)
			}
		}
	}
}

// containerd itself reads what is written, however the file looked.
func TestContainerdReadsIt(t *testing.T) {
	t.Parallel()
	containerd := testenv.Program(t, "containerd")
	for _, text := range []string{
		"version = 2\n",
		"# none yet",
		"root = '/x'\n",
		"version = 2\n[" + v2 + "]\nregistry.headers = {}\n",
		"version = 2\n[" + v2 + ".registry.headers]\nx = ['y']\n",
		"version = 2\n[plugins]\n\"io.containerd.grpc.v1.cri\" = { registry = { config_path = \"\" } }\n",
		"version = 2\nimports = ['conf.d/*.toml']\n[" + v2 + "]\nsandbox_image = 'x'\n",
	} {
		root := lay(t, map[string]string{mainConfig: text, "etc/containerd/conf.d/10.toml": "version = 2\n[" + v2 + "]\nsandbox_image = 'y'\n"})
		o := options(root)
		o.Look = exec.LookPath
		apply(t, "containerd", o)
		cmd := exec.CommandContext(t.Context(), containerd, "--config", mainConfig, "config", "dump")
		cmd.Dir = root
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		doc, err := tomlIn(out)
		if err != nil {
			t.Fatal(err)
		}
		v2, v3 := criFile{doc: doc, version: 2}, criFile{doc: doc, version: 3}
		if v2.registry(configPathKey) != defaultCerts && v3.registry(configPathKey) != defaultCerts {
			t.Errorf("%q: containerd has %v", text, v2.registry())
		}
	}
}

// dockerd reads what is written, where it is installed and can (from Docker 23 on).
func TestDockerdReadsIt(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{daemonJSON: `{"mtu": 1400, "log-opts": {"max-size": "10m"}}`})
	o := options(root)
	o.Look = exec.LookPath
	apply(t, "docker", o)
}
