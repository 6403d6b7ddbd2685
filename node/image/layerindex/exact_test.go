package layerindex

import (
	"archive/tar"
	"fmt"
	"math"
	"strings"
	"testing"
)

// An inexact layer keeps its index, which its author may have signed.
func TestInexact(t *testing.T) {
	t.Parallel()
	dir, file := entry{kind: tar.TypeDir, name: "a", mode: 0o2755}, entry{kind: tar.TypeReg, name: "a/b"}
	for want, entries := range map[string][]entry{
		"<nil>":                {dir, file, dir, file, {kind: tar.TypeLink, name: "c/d", link: "a/b"}},
		"has an ACL":           {{kind: tar.TypeDir, name: "a", xattrs: map[string]string{"system.posix_acl_default": ""}}},
		"a time out of range":  {{kind: tar.TypeReg, name: "a", seconds: 1 << 34}},
		"owner out of range":   {{kind: tar.TypeReg, name: "a", uid: math.MaxUint32}},
		"header differs":       {file, {kind: tar.TypeLink, name: "c", link: "a/b", uid: 1}},
		"in its target":        {file, {kind: tar.TypeLink, name: "c", link: "d/../a/b"}},
		"replaces a directory": {dir, {kind: tar.TypeReg, name: "a"}},
		"after its files":      {file, dir},
		"listed twice":         {dir, {kind: tar.TypeDir, name: "a"}},
		"parent is setgid":     {dir, {kind: tar.TypeReg, name: "a/b/c"}},
		"in the first layer":   {file, {kind: tar.TypeReg, name: opaque}},
	} {
		tree, err := Parse(indexOf(512, entries...), 512)
		if err != nil {
			t.Fatalf("%s: %v", want, err)
		}
		tree.ForContainerd(true)
		tree.Inherit(func(string) *tar.Header { return nil })
		if got := fmt.Sprint(tree.Inexact()); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
