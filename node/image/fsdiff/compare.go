package fsdiff

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
)

// Values of [Difference.Kind].
const (
	Added   = "added"
	Removed = "removed"
	Changed = "changed"
)

// Difference describes a file that differs between two images.
type Difference struct {
	Path string `json:"path"`
	Kind string `json:"kind"`          // added, removed or changed
	How  string `json:"how,omitempty"` // what changed; empty if only the content did
	Log  bool   `json:"log,omitempty"` // the file is a package manager's log or cache
}

// Result describes how the files of two images differ.
type Result struct {
	Differences []Difference // sorted by path
	Files       int          // number of files and directories in either image
	Unread      int          // number of shared base layers that were skipped, and are not counted in Files
}

// Compare returns how the files in the layers b differ from those in the layers a. Shared base layers are read only if
// some path is modified by just one of the images. A config may claim any diff ID, so layers count as shared only if
// their IDs match too. If verify is set, all other layers are checked against their diff IDs.
func Compare(ctx context.Context, a, b []Layer, verify bool) (Result, error) {
	common := 0
	for common < min(len(a), len(b)) && a[common].DiffID == b[common].DiffID && a[common].ID == b[common].ID {
		common++
	}
	var own [2][][]*entry
	g, reading := errgroup.WithContext(ctx)
	for i, layers := range [][]Layer{a[common:], b[common:]} {
		g.Go(func() (err error) {
			own[i], err = (&reader{verify: verify}).readLayers(reading, layers)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return Result{}, err
	}
	var alone map[string]bool
	if common > 0 {
		alone = touchedByOne(own[0], own[1])
	}
	if len(alone) == 0 {
		r, err := compareOver(nil, own)
		if r.Unread = common; common == 0 || (err == nil && !linksToLowerLayers(own[0]) && !linksToLowerLayers(own[1])) {
			return r, err
		}
	}
	r, err := compareWith(ctx, a[:common], own, func(path string) bool { return alone[path] })
	if errors.Is(err, errUnhashed) { // a hard link points to a file that was skipped, so hash all files
		return compareWith(ctx, a[:common], own, nil)
	}
	return r, err
}

// touchedByOne returns the paths that only one of the two images modifies, or for which their entries are of different
// kinds (file, directory or whiteout).
func touchedByOne(a, b [][]*entry) map[string]bool {
	type touch struct {
		path string
		kind byte
	}
	by := map[touch]int{}
	for i, layers := range [][][]*entry{a, b} {
		for _, e := range slices.Concat(layers...) {
			kind := e.kind
			if kind != tar.TypeDir && kind != whiteout && kind != opaque {
				kind = tar.TypeReg
			}
			by[touch{e.path, kind}] |= 1 << i
		}
	}
	alone := map[string]bool{}
	for t, images := range by {
		if images != 3 {
			alone[t.path] = true
		}
	}
	return alone
}

// linksToLowerLayers reports whether layers contain a hard link to a file that they have not created themselves. Its
// target may then be in a base layer.
func linksToLowerLayers(layers [][]*entry) bool {
	has := map[string]bool{}
	for _, e := range slices.Concat(layers...) {
		if e.kind == tar.TypeLink && !has[e.link] {
			return true
		}
		has[e.path] = e.kind != whiteout
	}
	return false
}

func compareWith(ctx context.Context, common []Layer, own [2][][]*entry, hashes func(string) bool) (Result, error) {
	base, err := (&reader{shouldHash: hashes}).readLayers(ctx, common)
	if err != nil {
		return Result{}, err
	}
	return compareOver(base, own)
}

var errUnhashed = errors.New("a file was not hashed")

func compareOver(base [][]*entry, own [2][][]*entry) (Result, error) {
	a, err := unpack(slices.Concat(base, own[0])...)
	if err != nil {
		return Result{}, err
	}
	b, err := unpack(slices.Concat(base, own[1])...)
	if err != nil {
		return Result{}, err
	}
	var c comparison
	c.compareDir("/", a.root.children, b.root.children)
	through := func(t *tree, path string) *file {
		if e := t.nonDirParents[path]; e != nil {
			return &file{entry: e, origin: e}
		}
		return nil
	}
	for _, path := range sortedNames(a.nonDirParents, b.nonDirParents) {
		if d := c.compareFile("/"+path, through(a, path), through(b, path)); d != nil {
			d.Log, d.How = false, strings.TrimPrefix(d.How+", engines unpack it in different ways", ", ")
		}
	}
	slices.SortStableFunc(c.Differences, func(x, y Difference) int { return strings.Compare(x.Path, y.Path) })
	return c.Result, c.err
}

type comparison struct {
	Result
	pathBytes int // bytes of the paths in Differences
	err       error
}

func (c *comparison) compareDir(dir string, a, b map[string]*node) {
	for _, name := range sortedNames(a, b) {
		var x, y node
		if n := a[name]; n != nil {
			x = *n
		}
		if n := b[name]; n != nil {
			y = *n
		}
		if (x.file == nil || y.file == nil) && (x.isMountPoint(dir+name) || y.isMountPoint(dir+name)) {
			continue
		}
		if c.compareFile(dir+name, x.file, y.file); len(x.children)+len(y.children) > 0 && c.pathBytes <= maxNameBytes {
			c.compareDir(dir+name+"/", x.children, y.children)
		}
	}
}

// compareFile compares two versions of the file at path, one of which may be nil. It records and returns their
// difference, or returns nil if they are equal.
func (c *comparison) compareFile(path string, a, b *file) *Difference {
	c.Files++
	d := Difference{Path: path, Kind: Changed}
	switch {
	case a == nil:
		d.Kind = Added
	case b == nil:
		d.Kind = Removed
	default:
		how := c.changes(a, b)
		if len(how) == 0 {
			return nil
		}
		if d.How = strings.Join(how, ", "); d.How == "bytes" {
			d.How = ""
		}
	}
	if c.pathBytes += len(path); c.pathBytes > maxNameBytes {
		c.err = fmt.Errorf("%w: the paths that differ have more than %d MiB", ErrLayer, maxNameBytes>>20)
	}
	d.Log = isLog(path[1:]) && a.isPlain() && b.isPlain()
	c.Differences = append(c.Differences, d)
	return &c.Differences[len(c.Differences)-1]
}

// isPlain reports whether f is nil, or a regular file without execute or special mode bits, hard links and extended
// attributes.
func (f *file) isPlain() bool {
	return f == nil || (f.kind == tar.TypeReg && f.mode&0o7111 == 0 && f.nlink == 1 && f.xattrs == "")
}

var kindNames = map[byte]string{
	tar.TypeReg: "a file", tar.TypeDir: "a directory", tar.TypeSymlink: "a symbolic link", tar.TypeLink: "a hard link", tar.TypeChar: "a character device",
	tar.TypeBlock: "a block device", tar.TypeFifo: "a pipe", whiteout: "a whiteout", opaque: "an opaque whiteout",
}

func (c *comparison) changes(a, b *file) (how []string) {
	if a.kind != b.kind {
		return []string{"was " + kindNames[a.kind] + ", is " + kindNames[b.kind]}
	}
	switch isSame := (a.isHashed && b.isHashed && a.sum == b.sum) || a.origin == b.origin; {
	case !isSame && (!a.isHashed || !b.isHashed):
		c.err = errUnhashed
	case !isSame:
		how = append(how, "bytes")
	}
	if a.link != b.link {
		how = append(how, fmt.Sprintf("led to %q, leads to %q", a.link, b.link))
	}
	if a.mode != b.mode {
		how = append(how, fmt.Sprintf("mode was %04o, is %04o", a.mode, b.mode))
	}
	if a.uid != b.uid || a.gid != b.gid {
		how = append(how, fmt.Sprintf("owner was %d:%d, is %d:%d", a.uid, a.gid, b.uid, b.gid))
	}
	if a.xattrs != b.xattrs {
		how = append(how, "extended attributes")
	}
	if a.firstName != b.firstName {
		how = append(how, "hard links")
	}
	return how
}
