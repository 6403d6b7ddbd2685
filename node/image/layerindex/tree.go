package layerindex

import (
	"archive/tar"
	"errors"
	"maps"
	"path"
	"strings"
)

const (
	// blockSize is the block size of both the EROFS image and the tar format.
	blockSize = 512
	// maxTarSize is the largest size that 32-bit block numbers can address.
	maxTarSize = 1<<32*blockSize - blockSize
	// maxFiles bounds the files and directories of a layer, and maxTotalPathBytes the bytes of all their paths.
	maxFiles          = 500_000
	maxTotalPathBytes = 64 << 20
	// maxPath and maxName are Linux's length limits for a path and a file name.
	maxPath, maxName = 4095, 255
	// Limits on extended attributes. One file may have maxXattrCount of them, with maxXattrs bytes of values in total.
	// A whole layer may have maxAllXattrs, with MaxSize bytes in total.
	maxXattrCount, maxXattrs, maxAllXattrs = 64, 32 << 10, 500_000
)

// Whiteout file names, with which a layer deletes files of lower layers (OCI image specification, layer.md).
const (
	whiteout = ".wh."
	opaque   = whiteout + whiteout + ".opq"
)

// Tree is the directory tree that extracting a layer's tar would produce.
type Tree struct {
	root *file
	size int64 // size of the layer's tar archive in bytes

	contents map[string]string // files whose content is not in the tar, by path

	inexact    error
	lateOpaque string // the name of an opaque whiteout that follows other files of its directory

	files, paths, xattrs, xattrBytes int // totals of files, path bytes, xattrs and xattr bytes, to enforce limits
}

type file struct {
	*entry
	base     string
	children map[string]*file // a directory's entries, by name
	opaque   bool             // a directory that hides its counterparts in lower layers
	deleted  bool             // true for a whiteout, which deletes the file from lower layers
}

// implicitDir stands in for the header of a parent directory that has no tar entry.
var implicitDir = &entry{kind: tar.TypeDir, mode: 0o755}

func newTree(size int64) *Tree { return &Tree{root: &file{entry: implicitDir, base: "."}, size: size} }

// add applies e to the tree as extraction would. It rejects entries that make the layer unmountable.
func (t *Tree) add(e *entry) error {
	name := path.Clean("/" + e.name)
	if strings.ContainsRune(name+e.link, 0) {
		return errors.New("has a name that Linux does not allow")
	}
	if name == "/" {
		if e.kind != tar.TypeDir {
			return errors.New("is not a directory")
		}
		t.root.entry = e
		return t.check(e)
	}
	parent, base := path.Split(name)
	dir, err := t.mkdirAll(parent)
	if err != nil {
		return err
	}
	f := &file{entry: e, base: base}
	switch gone, deletes := strings.CutPrefix(base, whiteout); {
	case base == opaque:
		dir.opaque = true
		if len(dir.children) > 0 {
			t.lateOpaque = name
		}
		return nil
	case deletes && (gone == "" || gone == "." || gone == ".." || strings.HasPrefix(gone, whiteout) || dir.children[gone] != nil):
		return errors.New("is an invalid whiteout")
	case deletes:
		f.base, f.deleted, f.entry = gone, true, &entry{kind: tar.TypeChar}
	case e.kind == tar.TypeLink:
		target := t.find(e.link)
		if target == nil || target.kind == tar.TypeDir || target.deleted {
			return errors.New("is a hard link whose target is not in this layer")
		}
		f.entry = target.entry
		maps.DeleteFunc(e.xattrs, isDropped)
		t.markInexact(name, inexactLink(e, target.entry))
	}
	if err := t.check(f.entry); err != nil {
		return err
	}
	t.markInexact(name, inexactEntry(f.entry))
	old := dir.children[f.base]
	if old != nil {
		t.markInexact(name, inexactReplacement(e, old.entry))
	}
	switch {
	case old != nil && old.deleted:
		return errors.New("is both deleted and added")
	case old != nil && old.kind == tar.TypeDir && f.kind == tar.TypeDir:
		old.entry = e
		return nil
	}
	return t.put(dir, f, len(name))
}

// check rejects an entry that the EROFS image cannot represent, and removes the extended attributes that extraction
// would drop.
func (t *Tree) check(e *entry) error {
	switch e.kind {
	case tar.TypeReg:
		end := (e.offset + e.size + blockSize - 1) / blockSize * blockSize
		if e.offset%blockSize != 0 || (e.size > 0 && end > uint64(t.size)) {
			return errors.New("lies outside of the tar's blocks")
		}
	case tar.TypeSymlink:
		if e.link == "" {
			return errors.New("is a symbolic link without a target")
		}
	case tar.TypeDir, tar.TypeChar, tar.TypeBlock, tar.TypeFifo:
	case tar.TypeGNUSparse:
		return errors.New("is a sparse file")
	default:
		return errors.New("is of an unknown type")
	}
	for key, value := range e.xattrs {
		if strings.HasPrefix(key, "trusted.") { // overlayfs interprets these
			return errors.New("has an attribute that only root may set")
		}
		t.xattrs, t.xattrBytes = t.xattrs+1, t.xattrBytes+len(key)+len(value)
	}
	maps.DeleteFunc(e.xattrs, isDropped)
	if t.xattrs > maxAllXattrs || t.xattrBytes > MaxSize {
		return errors.New("exceeds the layer's limit on extended attributes")
	}
	return nil
}

// isDropped reports whether a mount omits an extended attribute.
func isDropped(key, _ string) bool {
	space, name, _ := strings.Cut(key, ".")
	isKnown := space == "user" || (space == "security" && name != "selinux") || isACL(key)
	return !isKnown || name == "" || strings.ContainsRune(key, 0)
}

func isACL(key string) bool {
	return key == "system.posix_acl_access" || key == "system.posix_acl_default"
}

func (t *Tree) put(dir, f *file, pathLength int) error {
	if t.files, t.paths = t.files+1, t.paths+pathLength; t.files > maxFiles || t.paths > maxTotalPathBytes {
		return errors.New("exceeds the layer's limit on files")
	}
	if len(f.base) > maxName {
		return errors.New("has a name that is too long")
	}
	if dir.children == nil {
		dir.children = map[string]*file{}
	}
	dir.children[f.base] = f
	return nil
}

// mkdirAll returns the directory with the given clean path, creating it and its parents if needed.
func (t *Tree) mkdirAll(name string) (*file, error) {
	dir, length := t.root, 0
	for base := range strings.FieldsFuncSeq(name, isSlash) {
		next := dir.children[base]
		if length += len(base) + 1; next == nil {
			next = &file{entry: implicitDir, base: base}
			if err := t.put(dir, next, length); err != nil {
				return nil, err
			}
		}
		if next.kind != tar.TypeDir || strings.HasPrefix(base, whiteout) {
			return nil, errors.New("is below something that is not a directory")
		}
		dir = next
	}
	return dir, nil
}

func isSlash(r rune) bool { return r == '/' }

// find returns the file at the path name, or nil if there is none. It does not follow symbolic links.
func (t *Tree) find(name string) *file {
	f := t.root
	for base := range strings.FieldsFuncSeq(path.Clean("/"+name), isSlash) {
		if f = f.children[base]; f == nil {
			return nil
		}
	}
	return f
}
