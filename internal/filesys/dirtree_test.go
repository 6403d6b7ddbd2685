package filesys

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"
)

func TestLinkedTree(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(
		os.MkdirAll("disk/lost+found", 0o700),
		os.Mkdir("home", 0o700),
		os.WriteFile("disk/file", nil, 0o600),
		os.Symlink("../disk", "home/linked"),
		os.Symlink("../home", "disk/loop"),
		os.Symlink("nothing", "home/dangling"),
	); err != nil {
		t.Fatal(err)
	}
	var got []string
	err := WalkTree("home", func(path string, _ fs.DirEntry, err error) error {
		got = append(got, path)
		return err
	})
	if want := []string{"home", "home/linked", "home/linked/file"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("walked %v, %v; want %v", got, err, want)
	}
	if OnDifferentMounts("home", "home/linked") || !OnDifferentMounts("home", "/dev") {
		t.Error("only /dev is on another mount")
	}
	if err := ClearDir("home"); err != nil || !IsEmpty("home") || IsEmpty("disk") {
		t.Errorf("Clear must remove links and keep their targets: %v", err)
	}
}
