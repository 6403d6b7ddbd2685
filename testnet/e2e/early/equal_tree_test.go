//go:build e2e

package early

import (
	"archive/tar"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/containerd/containerd/v2/pkg/archive"
	continuity "github.com/containerd/continuity/fs"
	"github.com/containerd/continuity/sysx"
	"golang.org/x/sys/unix"
)

// A listing describes the files of a tree by name. It leaves out only the differences that docs/early.md lists:
//
//   - the times of directories that a layer does not list, which containerd takes from the clock;
//   - access and change times, the sizes of directories, block counts, and the order of names;
//   - the values of inode numbers;
//   - the devices of a read-only mount, which may number its directories separately;
//   - SELinux labels in a layer, and global PAX headers, which no seed has.
type listing map[string]listed

type listed struct {
	text    string
	isDir   bool
	modTime time.Time
}

// began is before all times that containerd takes from the clock, and after those in layers.
var began = time.Now().Add(-time.Second)

func (got listing) want(t *testing.T, what string, want listing) {
	t.Helper()
	var wrong []string
	for name, w := range want {
		isUnlisted := w.isDir && w.modTime.After(began)
		if g := got[name]; g.text != w.text || !isUnlisted && !g.modTime.Equal(w.modTime) {
			wrong = append(wrong, fmt.Sprintf("%s\n   got %s %v\n  want %s %v", name, g.text, g.modTime, w.text, w.modTime))
		}
	}
	for name := range got {
		if _, ok := want[name]; !ok {
			wrong = append(wrong, name+" should not exist")
		}
	}
	if wrong != nil {
		t.Errorf("%s: %d files differ:\n%s", what, len(wrong), strings.Join(wrong[:min(len(wrong), 5)], "\n"))
	}
}

func checksum(r io.Reader) string {
	h := crc32.NewIEEE()
	n, err := io.Copy(h, r)
	return fmt.Sprint(n, " bytes ", h.Sum32(), err)
}

// listTree lists the files below root. It names each inode number, and each device, by the first file that has it.
func listTree(t *testing.T, root string) listing {
	all, inodes, devices := listing{}, map[uint64]string{}, map[uint64]string{}
	rounded, isReadOnly := map[float64]uint64{}, errors.Is(unix.Access(root, unix.W_OK), unix.EROFS)
	must(t, filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		must(t, err)
		name := "." + strings.TrimPrefix(path, root)
		var s unix.Stat_t
		if err := unix.Lstat(path, &s); err != nil { // overlayfs lists the whiteouts in a directory of only one layer
			all[name] = listed{text: err.Error()}
			return nil
		}
		device := uint64(s.Dev)
		if isReadOnly {
			device = 0
		}
		if isReadOnly && e.IsDir() {
			s.Ino += 1 << 50
		}
		inodes[s.Ino], devices[device] = cmp.Or(inodes[s.Ino], name), cmp.Or(devices[device], name)
		if e.IsDir() || e.Type() == fs.ModeSymlink || s.Nlink > 1 {
			rounded[float64(s.Ino)] = cmp.Or(rounded[float64(s.Ino)], s.Ino)
			if rounded[float64(s.Ino)] != s.Ino {
				t.Errorf("JavaScript takes %s for %s", name, inodes[rounded[float64(s.Ino)]])
			}
		}
		content, _ := os.Readlink(path)
		if e.Type().IsRegular() {
			f, err := os.Open(path)
			must(t, err)
			defer f.Close()
			content = checksum(f)
		}
		if e.IsDir() {
			s.Size = 0
		}
		text := fmt.Sprintf("%v %o %d:%d size=%d rdev=%x links=%d inode=%s device=%s %s %q", e.Type(), s.Mode, s.Uid, s.Gid,
			s.Size, s.Rdev, s.Nlink, inodes[s.Ino], devices[device], content, xattrsOf(t, path))
		all[name] = listed{text, e.IsDir(), time.Unix(s.Mtim.Unix())}
		return nil
	}))
	return all
}

func xattrsOf(t *testing.T, path string) map[string]string {
	keys, err := sysx.LListxattr(path)
	must(t, err)
	all := map[string]string{}
	for _, key := range keys {
		value, err := sysx.LGetxattr(path, key)
		all[key] = fmt.Sprint(string(value), err)
	}
	delete(all, "security.selinux")
	return all
}

// listCopy lists the copy of a tree that containerd makes for a volume.
func listCopy(t *testing.T, root string) listing {
	to, err := os.MkdirTemp("/var/lib/containerd", "")
	must(t, err)
	defer os.RemoveAll(to)
	err = continuity.CopyDir(to, root)
	if errors.Is(err, fs.ErrNotExist) {
		return listing{"a whiteout stops the copy": {text: "failed"}}
	}
	must(t, err)
	return listTree(t, to)
}

// listDiff lists the layer that containerd makes of a tree.
func listDiff(t *testing.T, root string) listing {
	diff := archive.Diff(t.Context(), "", root)
	defer diff.Close()
	for all, r := (listing{}), tar.NewReader(diff); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) || errors.Is(err, fs.ErrNotExist) { // a whiteout stops it
			return all
		}
		must(t, err)
		text := fmt.Sprintf("%c %s %o %d:%d %d,%d %s %q", h.Typeflag, h.Linkname, h.Mode, h.Uid, h.Gid,
			h.Devmajor, h.Devminor, checksum(r), h.PAXRecords)
		all[h.Name] = listed{text, h.Typeflag == tar.TypeDir, h.ModTime.Add(time.Second)} // it is rounded down
	}
}

// listChanged lists a container's tree after it has changed the files that are named b.
func listChanged(t *testing.T, root string) listing {
	must(t, filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if e.Name() == "b" {
			_ = os.Lchown(path, 5, 5) // the listing shows the result
		}
		return err
	}))
	return listTree(t, root)
}
