package fsdiff

import (
	"archive/tar"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// node is a directory entry in a tree.
type node struct {
	file     *file
	children map[string]*node
	layer    int // number of the last layer that touched this node or a descendant
}

// file is the equivalent of an inode: hard links make several nodes share one file.
type file struct {
	*entry
	origin    *entry // the entry that supplied the content
	firstName string // lexically smallest path of the file; set by countLinks
	nlink     int
}

// tree is the in-memory file system that results from applying layers in order.
type tree struct {
	root node
	// nonDirParents holds the entries whose parent was not a directory, keyed by path.
	nonDirParents map[string]*entry
	nodes         int
	layer         int
}

// implicitDir stands in for a parent directory that has no tar entry.
var implicitDir = &entry{kind: tar.TypeDir, mode: 0o755, isHashed: true}

var errNoTarget = errors.New("is a hard link to a file that the image does not have")

func unpack(layers ...[]*entry) (*tree, error) {
	t := &tree{root: node{file: &file{entry: implicitDir}}, nonDirParents: map[string]*entry{}}
	for _, entries := range layers {
		t.layer++
		for _, e := range entries {
			if err := t.apply(e); err != nil {
				return nil, fmt.Errorf("%w: %.200q %w", ErrLayer, "/"+e.path, err)
			}
		}
	}
	t.root.countLinks("")
	return t, nil
}

func (t *tree) apply(e *entry) error {
	dir, name := "", e.path
	if i := strings.LastIndexByte(e.path, '/'); e.kind == opaque {
		dir = e.path
	} else if i >= 0 {
		dir, name = e.path[:i], e.path[i+1:]
	}
	parent := t.ensureDir(dir)
	if t.nodes > MaxFiles {
		return fmt.Errorf("is in an image of more than %d files", MaxFiles)
	}
	switch {
	case parent == nil:
		t.nonDirParents[e.path] = e
	case e.kind == opaque:
		parent.applyOpaque(t.layer)
	case e.kind == whiteout:
		if old := parent.children[name]; old != nil && old.layer == t.layer { // engines disagree on same-layer whiteouts
			t.nonDirParents[e.path] = e
		}
		delete(parent.children, name)
	case e.kind == tar.TypeLink:
		return t.link(parent, name, e)
	default:
		t.put(parent, name, &file{entry: e, origin: e})
	}
	return nil
}

// ensureDir returns the directory at path, creating it and its parents if needed. It returns nil if a path component
// is not a directory.
func (t *tree) ensureDir(path string) *node {
	n := &t.root
	for name := range strings.SplitSeq(path, "/") {
		if name == "" {
			break
		}
		next := n.children[name]
		if next == nil {
			next = t.put(n, name, &file{entry: implicitDir})
		}
		if next.file.kind != tar.TypeDir {
			return nil
		}
		n, next.layer = next, t.layer
	}
	return n
}

func (t *tree) put(parent *node, name string, f *file) *node {
	n := parent.children[name]
	if n == nil {
		if parent.children == nil {
			parent.children = map[string]*node{}
		}
		n = &node{}
		parent.children[name] = n
		t.nodes++
	}
	if n.file, n.layer = f, t.layer; f.kind != tar.TypeDir {
		n.children = nil
	}
	return n
}

// link adds the hard link e to parent. Like container engines, it applies the mode and owner of e to the target file.
func (t *tree) link(parent *node, name string, e *entry) error {
	target := &t.root
	for part := range strings.SplitSeq(e.link, "/") {
		if target.file.kind != tar.TypeDir {
			t.nonDirParents[e.path] = e
			return nil
		}
		if target = target.children[part]; target == nil {
			return errNoTarget
		}
	}
	f := target.file
	if f.kind == tar.TypeDir {
		return errNoTarget
	}
	changed := *f.entry
	if changed.uid, changed.gid = e.uid, e.gid; f.kind != tar.TypeSymlink {
		changed.mode = e.mode
	}
	if e.xattrs != "" && e.xattrs != f.xattrs {
		changed.xattrs += e.xattrs
	}
	if changed != *f.entry {
		f.entry = &changed
	}
	t.put(parent, name, f)
	return nil
}

// applyOpaque applies an OCI opaque whiteout to the directory n: it removes the contents that come from layers below
// layer.
func (n *node) applyOpaque(layer int) {
	maps.DeleteFunc(n.children, func(_ string, child *node) bool { return child.layer < layer })
	for _, child := range n.children {
		child.applyOpaque(layer)
	}
}

// countLinks records, for every file below n, its number of hard links and its lexically smallest path.
func (n *node) countLinks(path string) {
	for name, child := range n.children {
		if f := child.file; f.kind == tar.TypeDir {
			child.countLinks(path + name + "/")
		} else if f.nlink++; f.nlink == 1 && len(f.path) == len(path)+len(name) && f.path == path+name {
			f.firstName = f.path // reuse the string to save memory
		} else if f.nlink == 1 || path+name < f.firstName {
			f.firstName = path + name
		}
	}
}

// sortedNames returns the sorted union of the keys of a and b.
func sortedNames[V any](a, b map[string]V) []string {
	names := slices.AppendSeq(make([]string, 0, len(a)), maps.Keys(a))
	for name := range b {
		if _, both := a[name]; !both {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
