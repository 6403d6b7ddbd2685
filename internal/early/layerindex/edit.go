package layerindex

import (
	"archive/tar"
	"maps"
	"path"
	"slices"
)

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
			if h := lower(name); h != nil {
				if e := entryOf(h, 0); e.kind == tar.TypeDir && t.check(e) == nil {
					f.entry = e
				}
			}
		}
		t.inherit(f, name, lower)
	}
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
