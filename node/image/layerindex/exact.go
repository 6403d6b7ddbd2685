package layerindex

import (
	"archive/tar"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

const setgid = 0o2000

// Inexact returns why a mount of t may differ from the layer that containerd unpacks, or nil. Call it after
// [Tree.ForContainerd] and [Tree.Inherit]. The error wraps [ErrUnmountable].
func (t *Tree) Inexact() error { return t.inexact }

// markInexact records the first reason that is not empty.
func (t *Tree) markInexact(name, reason string) {
	if t.inexact == nil && reason != "" {
		t.inexact = fmt.Errorf("%w: %.200q %s", ErrUnmountable, name, reason)
	}
}

// inexactEntry returns why unpacking may not give a file what its header e says, or "".
func inexactEntry(e *entry) string {
	for key := range e.xattrs {
		if isACL(key) { // the kernel merges it with the mode, and passes it on to new files
			return "has an ACL"
		}
	}
	switch {
	case e.seconds >= math.MaxInt64/1_000_000_000, e.seconds == 0 && e.nanoseconds != 0: // the index has no negative times
		return "has a time out of range"
	case e.uid == math.MaxUint32, e.gid == math.MaxUint32:
		return "has an owner out of range"
	}
	return ""
}

// inexactLink is inexactEntry for a hard link. Unpacking applies its header to the target.
func inexactLink(link, target *entry) string {
	switch {
	case slices.Contains(strings.Split(link.link, "/"), ".."):
		return `is a hard link with ".." in its target`
	case !hasSameAccess(link, target), link.seconds != target.seconds, link.nanoseconds != target.nanoseconds:
		return "is a hard link whose header differs from its target's"
	}
	return ""
}

// inexactReplacement is inexactEntry for an entry whose name exists already. Parts of an old directory's header
// outlast it.
func inexactReplacement(e, old *entry) string {
	switch {
	case old.kind != tar.TypeDir:
		return ""
	case e.kind != tar.TypeDir:
		return "replaces a directory of the same layer"
	case old == implicitDir:
		return "is listed after its files"
	case (len(old.xattrs) > 0 || old.mode&setgid != 0) && !hasSameAccess(e, old):
		return "is listed twice with different headers"
	}
	return ""
}

func hasSameAccess(a, b *entry) bool {
	return a.mode == b.mode && a.uid == b.uid && a.gid == b.gid && maps.Equal(a.xattrs, b.xattrs)
}
