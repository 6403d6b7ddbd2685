package setup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Without its undo record, a setup is reverted using the markers in the files.
func TestUndoWithoutRecord(t *testing.T) {
	t.Parallel()
	for client, files := range map[string]map[string]string{
		"docker":     {daemonJSON: `{"mtu": 1400}`},
		"containerd": {mainConfig: "version = 2\n[" + v2 + "]\nsandbox_image = 'x'\n"},
		"podman":     {"etc/containers/registries.conf": ""},
	} {
		root := lay(t, files)
		p := apply(t, client, options(root))
		if err := os.RemoveAll(filepath.Join(root, "etc/dockchain")); err != nil {
			t.Fatal(err)
		}
		u, err := UndoAt(client, options(root))
		if err == nil {
			err = u.Apply()
		}
		if err != nil {
			t.Errorf("%s: %v", client, err)
		}
		for _, f := range p.Files {
			if text, err := readConfig(f.Path); err != nil || strings.Contains(string(text), "127.0.0.1:500") || strings.Contains(string(text), "certs.d") {
				t.Errorf("%s: %s is %q, %v", client, f.Path, text, err)
			}
		}
		if _, err := UndoAt(client, options(root)); !errors.Is(err, ErrNothing) {
			t.Errorf("%s: undoing twice: %v", client, err)
		}
	}
}

// Undo works after another tool has rewritten config.toml without comments.
func TestUndoWithoutComments(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{mainConfig: "version = 2\n[" + v2 + ".registry]\nconfig_path = ''\n"})
	apply(t, "containerd", options(root))
	path := filepath.Join(root, mainConfig)
	text, _, _ := strings.Cut(read(t, path), markerWasEmpty)
	write(t, path, text+"\n")
	undo(t, "containerd", root)
	if c, err := openCRI(path, root, record{}); err != nil || c.configPath() != "" {
		t.Errorf("%q, %v", read(t, path), err)
	}
}
