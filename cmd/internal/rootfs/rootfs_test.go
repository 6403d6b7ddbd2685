package rootfs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestReadFile(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	err := errors.Join(os.MkdirAll(root+"/a/b", 0o755), os.WriteFile(root+"/a/file", []byte("x"), 0o600))
	for name, target := range map[string]string{
		"a/absolute": "/a/file", "a/b/relative": "../file", "dir": "/a/b", "above": "../../a/file",
		"loop": "loop", "unmounted": root + "/a/file",
	} {
		err = errors.Join(err, os.Symlink(target, filepath.Join(root, name)))
	}
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]error{
		"/a/absolute": nil, "/dir/relative": nil, "/above": nil, "/loop": syscall.ELOOP, "/unmounted": fs.ErrNotExist,
	} {
		if text, err := ReadFile(root, name); !errors.Is(err, want) || err == nil && string(text) != "x" {
			t.Errorf("%s: %q, %v; want %v", name, text, err, want)
		}
	}
}
