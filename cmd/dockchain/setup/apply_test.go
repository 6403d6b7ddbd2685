package setup

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A write error rolls back the files already written, and keeps the previous setup in effect.
func TestErrorInTheMiddle(t *testing.T) {
	t.Parallel()
	for _, again := range []bool{false, true} {
		root := lay(t, map[string]string{mainConfig: "version = 2\n"})
		if again {
			apply(t, "containerd", options(root))
		}
		o := options(root)
		o.Registry, o.Hosts = "127.0.0.1:6000", []string{"docker.io", "ghcr.example"}
		p, err := For("containerd", o)
		if err != nil {
			t.Fatal(err)
		}
		inTheWay := filepath.Join(root, defaultCerts, "ghcr.example", "hosts.toml", "x")
		if err := os.MkdirAll(inTheWay, 0o755); err != nil {
			t.Fatal(err)
		}
		before := tree(t, root)
		if err := p.Apply(); err == nil {
			t.Error("it was written over a folder")
		}
		after := tree(t, root)
		if d := cmp.Diff(before, after); d != "" {
			t.Errorf("again %v: %s", again, d)
		}
	}
}

// If a second setup is interrupted after any step, undo reverts both setups.
func TestUndoInterruptedSecondSetup(t *testing.T) {
	t.Parallel()
	for client, file := range map[string]string{"docker": daemonJSON, "containerd": mainConfig} {
		for done := range 5 {
			root := lay(t, map[string]string{file: "\n"})
			before := tree(t, root)
			apply(t, client, options(root))
			o := options(root)
			o.Mirror, o.Registry, o.Hosts = "127.0.0.1:6005", "127.0.0.1:6000", []string{"ghcr.example"}
			p, err := For(client, o)
			if err != nil {
				t.Fatal(err)
			}
			r := p.record()
			if err := r.merge(p.old).save(p.Files); err != nil {
				t.Fatal(err)
			}
			for _, f := range p.Files[:min(done, len(p.Files))] {
				if err := f.write(); err != nil {
					t.Fatal(err)
				}
			}
			undo(t, client, root)
			if d := cmp.Diff(before, tree(t, root)); d != "" {
				t.Errorf("%s, after %d files: %s", client, done, d)
			}
		}
	}
}
