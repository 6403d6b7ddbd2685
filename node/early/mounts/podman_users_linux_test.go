package mounts

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// writeFiles returns a new directory with the given files, in which ROOT stands for that directory.
func writeFiles(t *testing.T, files map[string]string) string {
	root := t.TempDir()
	for name, text := range files {
		path, text := filepath.Join(root, name), strings.ReplaceAll(text, "ROOT", root)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func TestLayerUsers(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ file, config, want string }{
		"unrelated":    {"storage.conf", "", ""},
		"graphroot":    {"storage.conf", `storage.graphroot = "ROOT/other"`, "app"},
		"imagestore":   {"storage.conf", `storage.imagestore = "ROOT/other"`, "app"},
		"drop-in":      {"storage.rootful.conf.d/a.conf", `storage.graphroot = "ROOT/other"`, "app"},
		"missing disk": {"storage.conf", `storage.graphroot = "ROOT/gone"`, "unsure"},
		"bad syntax":   {"storage.conf", "[storage", "unsure"},
	} {
		root := writeFiles(t, map[string]string{
			tt.file:               tt.config,
			"other/" + layersFile: `[{"id": "own", "parent": "mounted"}]`,
			"other/" + imagesFile: `[{"id": "1", "layer": "own", "names": ["app"]}]`,
		})
		users, err := layerUsers([]string{root + "/first"}, []string{root})
		got := strings.Join(users["mounted"], " ")
		if err != nil {
			got = "unsure"
		}
		if got != tt.want {
			t.Errorf("%s: got %q (%v), want %q", name, got, err, tt.want)
		}
	}
}

func TestSELinuxOption(t *testing.T) {
	t.Parallel()
	files := map[string]string{"sys/fs/selinux/context": ""}
	if got := selinuxOption(writeFiles(t, files)); got != "" {
		t.Errorf("without a policy: %q", got)
	}
	files["sys/fs/selinux/class/file"] = ""
	if got := selinuxOption(writeFiles(t, files)); !strings.HasPrefix(got, `,context="system_u:`) {
		t.Errorf("with a policy: %q", got)
	}
}
