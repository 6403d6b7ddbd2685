package layerindex

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"

	"github.com/erofs/go-erofs"
)

func testImage(t testing.TB) []byte {
	tree, err := Parse(indexOf(512,
		entry{kind: tar.TypeReg, name: "a/b/file"},
		entry{kind: tar.TypeLink, name: "a/c/link", link: "a/b/file"},
	), 512)
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(t.TempDir() + "/image")
	if err := errors.Join(err, tree.WriteEROFS(f), f.Close()); err != nil {
		t.Fatal(err)
	}
	image, _ := os.ReadFile(f.Name())
	return image
}

// A sparseFile holds its writes by offset.
type sparseFile map[int64][]byte

func (f sparseFile) WriteAt(b []byte, at int64) (int, error) {
	f[at] = slices.Clone(b)
	return len(b), nil
}

func (f sparseFile) ReadAt(b []byte, at int64) (int, error) {
	return bytes.NewReader(f[at>>30<<30]).ReadAt(b, at%(1<<30))
}

func TestRenumber(t *testing.T) {
	t.Parallel()
	inodes := map[int64]bool{}
	for depth := range 3 {
		out := sparseFile{}
		if err := Renumber(out, testImage(t), depth); err != nil || !IsCurrent(out) {
			t.Fatalf("the image is not current: %v", err)
		}
		files, err := erofs.Open(out, erofs.WithExtraDevices(bytes.NewReader(nil)))
		if err != nil {
			t.Fatal(err)
		}
		for name, links := range map[string]int{"a": 4, "a/b": 2, "a/b/file": 2, "a/c/link": 2} {
			info, err := fs.Stat(files, name)
			if err != nil {
				t.Fatal(err)
			}
			stat := info.Sys().(*erofs.Stat)
			inodes[stat.Ino] = true
			if stat.Ino < 1<<35 || stat.Nlink != links {
				t.Errorf("%s is %+v", name, stat)
			}
		}
	}
	if len(inodes) != 9 {
		t.Errorf("three layers of three files have the inodes %v", inodes)
	}
}

// A damaged image must not crash or hang the service.
func FuzzRenumber(f *testing.F) {
	image := testImage(f)
	f.Add(image)
	f.Add(image[:1600])
	f.Fuzz(func(t *testing.T, image []byte) {
		if err := Renumber(sparseFile{}, slices.Clone(image), 1); err != nil {
			t.Error(err)
		}
	})
}
