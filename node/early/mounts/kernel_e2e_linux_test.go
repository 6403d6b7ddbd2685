//go:build e2e

package mounts

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/image/layerindex"
)

// mountTar mounts a tar in which each regular file has its name, so many times as its header's size says.
func mountTar(t *testing.T, headers ...tar.Header) (layer, at string) {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for i, h := range headers {
		content := bytes.Repeat([]byte(h.Name), int(h.Size))
		h.Size, h.Format, h.ModTime = int64(len(content)), tar.FormatPAX, time.Unix(1_700_000_000+int64(i), 5)
		if err := w.WriteHeader(&h); err != nil {
			t.Fatal(err)
		}
		_, _ = w.Write(content) // Close tells
	}
	layer = t.TempDir() + "/tar"
	if err := errors.Join(w.Close(), os.WriteFile(layer, b.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return layer, mountFile(t, layer, int64(b.Len()))
}

func mountFile(t *testing.T, path string, size int64) (at string) {
	t.Helper()
	testenv.Root(t)
	if err := Check(t.TempDir()); err != nil {
		t.Fatal(err)
	}
	dir, at := t.TempDir(), t.TempDir()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	index, err := layerindex.Build(t.Context(), f, size)
	if err != nil {
		t.Fatal(err)
	}
	tree, err := layerindex.Parse(index, size)
	if err != nil {
		t.Fatal(err)
	}
	must(t, writeTree(dir+"/erofs", tree))
	if _, err := mountEROFS(storedImage{dir + "/erofs", layerindex.Slots - 1}, int(f.Fd()), true, at); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unmount(at) }) // else its directory cannot be removed
	return at
}

// describe says all about each file below a directory, and which name of its inode comes first.
func describe(t *testing.T, dir string) map[string]string {
	t.Helper()
	all, first := map[string]string{}, map[uint64]string{}
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		var s unix.Stat_t
		if err := errors.Join(err, unix.Lstat(path, &s)); err != nil {
			return err
		}
		var content []byte
		if e.Type().IsRegular() {
			content, err = os.ReadFile(path)
		}
		link, _ := os.Readlink(path) // most are none
		text := fmt.Sprintf("%o %d:%d %v %d:%d %s %s", s.Mode, s.Uid, s.Gid, s.Mtim, unix.Major(uint64(s.Rdev)), unix.Minor(uint64(s.Rdev)), link, digest.FromBytes(content))
		if first[s.Ino] == "" {
			first[s.Ino] = strings.TrimPrefix(path, dir)
		}
		text += fmt.Sprintf(" %d links, first %s", s.Nlink, first[s.Ino])
		list, value := make([]byte, 1000), make([]byte, 1000)
		n, listed := unix.Llistxattr(path, list)
		for _, key := range slices.Sorted(strings.SplitSeq(string(list[:max(n, 0)]), "\x00")) {
			if n, err := unix.Lgetxattr(path, key, value); err == nil && key != "security.selinux" {
				text += fmt.Sprintf(" %s=%q", key, value[:n])
			}
		}
		err = errors.Join(err, listed)
		all[strings.TrimPrefix(path, dir)] = text
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestMountIsAsUnpacked(t *testing.T) {
	t.Parallel()
	const netRaw = "\x01\x00\x00\x02\x00\x20\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	const acl = "\x02\x00\x00\x00\x01\x00\x06\x00\xff\xff\xff\xff\x02\x00\x00\x00\x07\x00\x00\x00\x04\x00\x04\x00\xff\xff\xff\xff" +
		"\x10\x00\x04\x00\xff\xff\xff\xff\x20\x00\x04\x00\xff\xff\xff\xff" // user 7 may not read
	headers := []tar.Header{
		{Typeflag: tar.TypeDir, Name: "./", Mode: 0o751},
		{Typeflag: tar.TypeDir, Name: "tmp/", Mode: 0o1777, Uid: 70_000, Gid: 4_000_000_000},
		{Name: "tmp/empty", Mode: 0o600}, {Name: "tmp/large", Mode: 0o644, Size: 300_001}, {Name: "tmp/" + strings.Repeat("ü", 120), Mode: 0o444, Size: 3},
		{Name: "su", Mode: 0o6755, Size: 256, Uid: 1, Gid: 2},
		{Name: "ping", Mode: 0o755, Size: 1, PAXRecords: map[string]string{"SCHILY.xattr.security.capability": netRaw, "SCHILY.xattr.user.note": "a\x00b"}},
		{Name: "secret", Mode: 0o644, Size: 1, PAXRecords: map[string]string{"SCHILY.xattr.system.posix_acl_access": acl}},
		{Typeflag: tar.TypeLink, Name: "hard", Linkname: "su"},
		{Typeflag: tar.TypeSymlink, Name: "soft", Linkname: strings.Repeat("../far/", 200), Mode: 0o777, Uid: 3},
		{Typeflag: tar.TypeChar, Name: "null", Mode: 0o666, Devmajor: 1, Devminor: 3},
		{Typeflag: tar.TypeBlock, Name: "disk", Mode: 0o660, Devmajor: 259, Devminor: 70_000},
		{Typeflag: tar.TypeFifo, Name: "pipe", Mode: 0o640},
		{Name: "twice", Mode: 0o600, Size: 1}, {Name: "twice", Mode: 0o640, Size: 2},
		{Typeflag: tar.TypeDir, Name: "many/", Mode: 0o755},
	}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 2000 {
		h := tar.Header{Name: fmt.Sprint("many/", i, strings.Repeat("x", random.IntN(200))), Mode: 0o644, Uid: random.IntN(100_000), PAXRecords: map[string]string{}}
		switch i % 4 {
		case 0:
			h.Typeflag, h.Linkname, h.Mode = tar.TypeSymlink, strings.Repeat("x", 1+random.IntN(1000)), 0o777
		case 1:
			h.Typeflag = tar.TypeDir
		default:
			h.Size = random.Int64N(20)
		}
		for n := random.IntN(4); n > 0 && h.Typeflag != tar.TypeSymlink; n-- {
			h.PAXRecords["SCHILY.xattr.user."+strings.Repeat("n", n)] = strings.Repeat("v", 1+random.IntN(600))
		}
		headers = append(headers, h)
		if h.Typeflag == tar.TypeDir && i > 4 { // links to a file and to a symbolic link, from small and large directories
			link := tar.Header{Typeflag: tar.TypeLink, Name: h.Name + "/link", Linkname: headers[len(headers)-2-i%3].Name}
			headers = append(headers, link, tar.Header{Typeflag: tar.TypeLink, Name: fmt.Sprint("many/link", i), Linkname: "su"})
		}
	}
	layer, at := mountTar(t, headers...)
	unpacked := t.TempDir()
	if out, err := exec.Command("tar", "-xpf", layer, "-C", unpacked, "--numeric-owner", "--xattrs", "--xattrs-include=*").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if diff := cmp.Diff(describe(t, unpacked), describe(t, at)); diff != "" {
		t.Errorf("unpacked and mounted:\n%s", diff)
	}
}

// A 20 GB file can be mounted. The test's tar is a sparse file.
func TestFileOf20GB(t *testing.T) {
	t.Parallel()
	const size = 20_000_000_001
	layer, err := os.Create(t.TempDir() + "/tar")
	if err != nil {
		t.Fatal(err)
	}
	err = tar.NewWriter(layer).WriteHeader(&tar.Header{Name: "large", Size: size, Format: tar.FormatGNU})
	places := []int64{0, 32<<20 - 600, 32 << 20, 1 << 31, 1<<32 - 5, 1<<33 + 7, size - 12}
	for _, at := range places {
		_, written := layer.WriteAt(fmt.Appendf(nil, "%12d", at), 512+at)
		err = errors.Join(err, written)
	}
	if err := errors.Join(err, layer.Truncate(size/512*512+2048), layer.Close()); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(mountFile(t, layer.Name(), size/512*512+2048) + "/large")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for _, at := range places {
		got := make([]byte, 12)
		if _, err := f.ReadAt(got, at); err != nil || string(got) != fmt.Sprintf("%12d", at) {
			t.Errorf("at %d it has %q: %v", at, got, err)
		}
	}
}

func TestWhiteouts(t *testing.T) {
	t.Parallel()
	_, at := mountTar(t, tar.Header{Name: ".wh.gone"}, tar.Header{Name: "dir/.wh..wh..opq"})
	got := describe(t, at)
	if len(got) != 3 || !strings.HasPrefix(got["/gone"], "20000 ") || !strings.Contains(got["/gone"], "} 0:0 ") || !strings.HasSuffix(got["/dir"], `opaque="y"`) {
		t.Errorf("the layer has %q", got)
	}
}
