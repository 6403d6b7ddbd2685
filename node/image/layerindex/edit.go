package layerindex

import (
	"archive/tar"
	"maps"
	"path"
	"slices"
)

// ForContainerd removes what containerd ignores: the header of the root, and the whiteouts of an image's first layer.
func (t *Tree) ForContainerd(isFirst bool) {
	t.root.entry = implicitDir
	if !isFirst {
		return
	}
	dropWhiteouts(t.root)
	if t.lateOpaque != "" { // there, containerd deletes the unlisted directories among those files
		t.markInexact(t.lateOpaque, "follows other files in the first layer")
	}
}

func dropWhiteouts(dir *file) {
	dir.opaque = false
	for base, f := range dir.children {
		if f.deleted {
			delete(dir.children, base)
		}
		dropWhiteouts(f)
	}
}

// Inherit sets the owner, mode, time and extended attributes of the directories that the tar does not list, as
// containerd does when it unpacks a layer. lower returns the header of a directory in the layers below, or nil.
func (t *Tree) Inherit(lower func(name string) *tar.Header) { t.inherit(t.root, "", lower) }

func (t *Tree) inherit(dir *file, dirName string, lower func(string) *tar.Header) {
	for base, f := range dir.children {
		if f.kind != tar.TypeDir {
			continue
		}
		name := path.Join(dirName, base)
		if f.entry == implicitDir {
			f.entry = t.inherited(name, lower(name), dir.entry)
		}
		t.inherit(f, name, lower)
	}
}

// inherited returns the entry of an unlisted directory. lower is its header in the layers below, or nil.
func (t *Tree) inherited(name string, lower *tar.Header, parent *entry) *entry {
	if lower == nil {
		if parent.mode&setgid != 0 {
			t.markInexact(name, "is not listed, and its parent is setgid")
		}
		return implicitDir
	}
	e := entryOf(lower, 0)
	if err := t.check(e); err != nil {
		t.markInexact(name, err.Error())
		return implicitDir
	}
	t.markInexact(name, inexactEntry(e))
	return e
}

// An Extra is a file that is not part of the layer: a regular file, a symbolic link, or else a directory.
type Extra struct{ Content, Link string }

// Nest moves the layer's files into the directory dir of a new root, and adds extras, by path, to that root.
func (t *Tree) Nest(dir string, extras map[string]Extra) error {
	t.root.base = dir
	t.root = &file{entry: implicitDir, base: ".", children: map[string]*file{dir: t.root}}
	t.contents = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(extras)) {
		e := &entry{kind: tar.TypeDir, name: name, mode: 0o700}
		switch extra := extras[name]; {
		case extra.Content != "":
			t.contents[name] = extra.Content
			continue
		case extra.Link != "":
			e.kind, e.link, e.mode = tar.TypeSymlink, extra.Link, 0o777
		}
		if err := t.add(e); err != nil {
			return err
		}
	}
	return nil
}
