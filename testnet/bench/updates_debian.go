package main

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// debianSuite and debianPackages define the Debian system in the update benchmarks' images.
	debianSuite    = "bookworm"
	debianPackages = "nginx,python3"
	// updatedAlone is the package that changes in the single-package update.
	updatedAlone = "libssl3"
	// debianInfo is the directory of dpkg's per-package metadata.
	debianInfo = "var/lib/dpkg/info/"
)

// A debianRelease describes how a test image differs from the original Debian image. To simulate an upgrade or
// rebuild, every byte of a changed package's files is altered, while their size and compressibility stay the same.
type debianRelease struct {
	name     string
	packages int           // number of changed packages
	mask     byte          // XOR mask for the changed files; unique to each release
	later    time.Duration // added to the modification time of every file
}

// debianReleases lists the images of the update benchmarks, in the order of publication.
var debianReleases = []debianRelease{
	{name: "whole"},
	{name: "one", packages: 1, mask: 1},
	{name: "forty", packages: 40, mask: 2},
	{name: "times", later: 7 * 24 * time.Hour},
	{name: "herd", packages: 40, mask: 3},
}

// bootstrapDebian is a shell script that builds a Debian root file system as a tar. It works in a tmpfs, because
// installing each package would otherwise wait for the disk several times.
const bootstrapDebian = `mount -t tmpfs tmpfs "$0" && TMPDIR="$0" mmdebstrap --quiet --variant=minbase --include="$1" \
	--dpkgopt=force-unsafe-io --aptopt='Acquire::Languages "none"' "$2" - > "$3"`

// debianTree returns the path of a tar of a Debian root file system. It builds the tar on first use and caches it.
func (r *rig) debianTree(ctx context.Context) (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir = filepath.Join(dir, "dockchain-bench")
	path := filepath.Join(dir, "debian-"+debianSuite+".tar")
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return path, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	r.logf("making a Debian, which takes some minutes the first time")
	mount, part := filepath.Join(r.dir, "debian"), path+".part"
	if err := os.Mkdir(mount, 0o755); err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, "unshare", "-m", "sh", "-c", bootstrapDebian, mount, debianPackages, debianSuite, part)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("making a Debian: %w; choose rows with -run: %s", err, bytes.TrimSpace(out))
	}
	return path, os.Rename(part, path)
}

// debianImage writes the given variant of the Debian tar tree as a single-layer OCI layout.
func (r *rig) debianImage(tree string, of debianRelease) (imageDir, error) {
	d := imageDir{path: filepath.Join(r.dir, "debian-"+of.name)}
	if err := os.MkdirAll(d.blobs(), 0o755); err != nil {
		return d, err
	}
	changed, err := changedFiles(tree, of.packages)
	if err != nil {
		return d, err
	}
	name, err := d.addLayer(func(to io.Writer) error {
		from, err := os.Open(tree)
		if err != nil {
			return err
		}
		defer from.Close()
		b := bufio.NewWriterSize(to, 1<<20)
		return errors.Join(of.write(b, from, changed), b.Flush())
	})
	if err != nil {
		return d, err
	}
	st, err := os.Stat(filepath.Join(d.blobs(), name))
	if err != nil {
		return d, err
	}
	d.layers, d.size = []string{name}, st.Size()
	return d, d.describe([]string{"sha256:" + name}, []any{descriptor("application/vnd.oci.image.layer.v1.tar", name, d.size)})
}

// changedFiles chooses the given number of packages in the Debian tar tree, and returns the paths of their files and
// dpkg metadata.
func changedFiles(tree string, packages int) (map[string]bool, error) {
	if packages == 0 {
		return nil, nil
	}
	f, err := os.Open(tree)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	files, sizes := map[string][]string{}, map[string]int64{}
	for t := tar.NewReader(f); ; {
		h, err := t.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, err
		}
		path := filePath(h.Name)
		sizes[path] = h.Size
		name, isInfo := strings.CutPrefix(path, debianInfo)
		if name, isList := strings.CutSuffix(name, ".list"); isInfo && isList {
			b, err := io.ReadAll(t)
			if err != nil {
				return nil, err
			}
			for file := range strings.Lines(string(b)) {
				files[name] = append(files[name], filePath(strings.TrimSuffix(file, "\n")))
			}
		}
	}
	if len(files) < packages {
		return nil, fmt.Errorf("%s has %d packages, which is too few for %d to change", tree, len(files), packages)
	}
	changed := map[string]bool{"var/lib/dpkg/status": true}
	for _, name := range changedPackages(files, sizes, packages) {
		changed[debianInfo+name+".md5sums"] = true
		for _, file := range files[name] {
			changed[file] = true
		}
	}
	return changed, nil
}

// changedPackages chooses the n Debian packages that a simulated update changes. It sorts all packages by size, splits
// them into n equal groups and takes the median of each. The changed share of the image thus depends little on which
// packages are installed: it is about a quarter in the 40-package benchmark. For n = 1 it chooses updatedAlone.
func changedPackages(files map[string][]string, sizes map[string]int64, n int) (chosen []string) {
	if n == 1 {
		names := slices.Sorted(maps.Keys(files))
		at, _ := slices.BinarySearch(names, updatedAlone)
		return names[at%len(names):][:1]
	}
	all := map[string]int64{}
	for name, of := range files {
		for _, file := range of {
			all[name] += sizes[file]
		}
	}
	bySize := slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(cmp.Compare(all[b], all[a]), cmp.Compare(a, b))
	})
	for i := range n {
		chosen = append(chosen, bySize[(2*i+1)*len(bySize)/(2*n)])
	}
	return chosen
}

// filePath normalizes a path from a tar or a dpkg file list. It strips "usr/", because the usr merge has moved files
// there.
func filePath(name string) string {
	name = strings.TrimPrefix(strings.TrimPrefix(name, "."), "/")
	return strings.TrimPrefix(name, "usr/")
}

// write copies the tar tree with this release's changes applied. Like docker build, it truncates times to whole
// seconds.
func (of debianRelease) write(to io.Writer, tree io.Reader, changed map[string]bool) error {
	from, t := tar.NewReader(tree), tar.NewWriter(to)
	for {
		h, err := from.Next()
		if err == io.EOF {
			return t.Close()
		}
		if err != nil {
			return err
		}
		isChanged := h.Typeflag == tar.TypeReg && changed[filePath(h.Name)]
		h.Format, h.PAXRecords = tar.FormatPAX, nil
		h.ModTime, h.AccessTime, h.ChangeTime = h.ModTime.Truncate(time.Second).Add(of.later), time.Time{}, time.Time{}
		var content io.Reader = from
		if isChanged {
			h.ModTime = h.ModTime.Add(time.Hour)
			content = xorReader{from, of.mask}
		}
		if err := t.WriteHeader(h); err != nil {
			return err
		}
		if _, err := io.Copy(t, content); err != nil {
			return err
		}
	}
}

// xorReader is a reader that XORs every byte with a constant, which changes the data but not its compressibility.
type xorReader struct {
	r    io.Reader
	turn byte
}

func (e xorReader) Read(b []byte) (int, error) {
	n, err := e.r.Read(b)
	for i := range b[:n] {
		b[i] ^= e.turn
	}
	return n, err
}
