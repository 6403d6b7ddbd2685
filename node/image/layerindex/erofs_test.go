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
		entry{kind: tar.TypeSymlink, name: "a/soft", link: "b"},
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
	clear(b)
	for from, part := range f {
		if from < at+int64(len(b)) && at < from+int64(len(part)) {
			copy(b[max(from-at, 0):], part[max(at-from, 0):])
		}
	}
	return len(b), nil
}

func TestRenumber(t *testing.T) {
	t.Parallel()
	image, inodes := testImage(t), map[int64]bool{}
	for slot := range Slots {
		out, rounded := sparseFile{}, map[float64]bool{}
		if err := Renumber(out, image, slot); err != nil || !IsCurrent(out) {
			t.Fatalf("the image is not current: %v", err)
		}
		files, err := erofs.Open(out, erofs.WithExtraDevices(bytes.NewReader(nil)))
		if err != nil {
			t.Fatal(err)
		}
		for name, links := range map[string]int{"a": 4, "a/b": 2, "a/b/file": 2, "a/c/link": 2, "a/soft": 1} {
			info, err := fs.Lstat(files, name)
			if err != nil {
				t.Fatal(err)
			}
			stat := info.Sys().(*erofs.Stat)
			inodes[stat.Ino], rounded[float64(1<<63|uint64(stat.Ino))] = true, true
			if stat.Ino < 1<<34 || stat.Nlink != links {
				t.Errorf("%s is %+v", name, stat)
			}
		}
		if len(rounded) != 4 {
			t.Errorf("JavaScript sees the inodes %v", rounded)
		}
	}
	if len(inodes) != 4*Slots {
		t.Errorf("four files in each of %d slots have %d numbers", Slots, len(inodes))
	}
}

// Linux reads an address from the tar if the device table maps it there, even the address of an inode.
func TestRenumberMapsNoAddressToTar(t *testing.T) {
	t.Parallel()
	out := sparseFile{}
	if err := Renumber(out, testImage(t), 0); err != nil {
		t.Fatal(err)
	}
	m := rawImage(out[0])
	device := m.number(1024+88, 2) * 128
	if blocks, mappedAt := m.number(device+64, 4), m.number(device+68, 4); blocks != 1 || mappedAt != 0 {
		t.Errorf("a tar of one block has %d, and is mapped at block %d", blocks, mappedAt)
	}
}

// A damaged image must not crash or hang the service.
func FuzzRenumber(f *testing.F) {
	image := testImage(f)
	f.Add(image)
	f.Add(image[:1600])
	f.Fuzz(func(t *testing.T, image []byte) {
		if err := Renumber(sparseFile{}, image, 1); err != nil {
			t.Error(err)
		}
	})
}
