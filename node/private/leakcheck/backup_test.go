package leakcheck

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/private/members"
)

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// networksWith returns the networks whose lists in dir have the layer.
func networksWith(t *testing.T, dir string, layer digest.Digest) (networks []string) {
	t.Helper()
	lists, err := listFiles(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, list := range lists {
		file, err := members.OpenLayerFile(list.path)
		if err != nil {
			t.Fatal(err)
		}
		if file.Has(members.Layer{Digest: layer}) {
			networks = append(networks, list.network)
		}
	}
	return networks
}

func TestCopiesRevealNoDigest(t *testing.T) {
	t.Parallel()
	dir, layer := t.TempDir(), digest.FromString("payroll")
	writeFile(t, filepath.Join(dir, "acme.layers"), "\n"+layer.String())
	writeFile(t, filepath.Join(dir, "lab.layers"), "\n"+layer.String())
	for own, want := range map[string][]string{
		"":     {"author/layers.1.acme", "author/layers.1.lab"},
		"acme": {"author/layers.1"},
	} {
		copies, err := Lists{Dir: dir, Own: own}.Copies(own == "")
		if got := slices.Sorted(maps.Keys(copies)); err != nil || !slices.Equal(got, want) {
			t.Errorf("the backup of %q has %v, %v, want %v", own, got, err, want)
		}
		for name, content := range copies {
			if strings.Contains(string(content), layer.Encoded()) {
				t.Errorf("%s has the digest of a private layer", name)
			}
		}
	}
}

// A running node opens a restored network only on its first use.
func TestRestoredListGuardsBeforeItsNetworkOpens(t *testing.T) {
	t.Parallel()
	original, layer := t.TempDir(), digest.FromString("payroll")
	writeFile(t, filepath.Join(original, "acme.layers"), "\n"+layer.String())
	copies, err := Lists{Dir: original, Own: "acme"}.Copies(false)
	if err != nil {
		t.Fatal(err)
	}
	restored := Lists{Dir: t.TempDir(), Own: "renamed"}
	home, want := filepath.Join(restored.Dir, restored.Own), []string{restored.Own}
	for name, content := range copies {
		writeFile(t, filepath.Join(home, name), string(content))
	}
	if got := networksWith(t, restored.Dir, layer); !slices.Equal(got, want) {
		t.Errorf("before the network opens, the layer is listed for %v, want %v", got, want)
	}
	if err := restored.MergeRestored(home); err != nil {
		t.Fatal(err)
	}
	if got := networksWith(t, restored.Dir, layer); !slices.Equal(got, want) {
		t.Errorf("after it has opened, the layer is listed for %v, want %v", got, want)
	}
}
