//go:build e2e

package early

import (
	"archive/tar"
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

const (
	capNetRaw = "\x01\x00\x00\x02\x00\x20\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	// someACL is u::rwx,u:7:rwx,g::r,m::rwx,o::r.
	someACL = "\x02\x00\x00\x00\x01\x00\x07\x00\xff\xff\xff\xff\x02\x00\x07\x00\x07\x00\x00\x00" +
		"\x04\x00\x04\x00\xff\xff\xff\xff\x10\x00\x07\x00\xff\xff\xff\xff\x20\x00\x04\x00\xff\xff\xff\xff"
)

// A generator makes layers over few names, so that their entries collide.
type generator struct {
	*rand.Rand
	isWild bool // it also does what builders rarely do

	entries []entry
}

func pick[T any](g *generator, all ...T) T { return all[g.IntN(len(all))] }

func (g *generator) rarely(n int) bool { return g.isWild && g.IntN(n) == 0 }

func (g *generator) layer(t *testing.T) layerFile {
	g.entries = nil
	if g.IntN(3) == 0 {
		g.add(tar.TypeDir, ".")
	}
	g.fill(".")
	for g.rarely(3) {
		g.addAny(g.anyPath())
	}
	g.entries = append(g.entries, file("unique", fmt.Append(nil, g.Uint64())))
	for g.rarely(4) {
		i, j := g.IntN(len(g.entries)), g.IntN(len(g.entries))
		g.entries[i], g.entries[j] = g.entries[j], g.entries[i]
	}
	return tarLayer(t, g.entries...)
}

func (g *generator) anyPath() string {
	return pick(g, "", "a/", "b/", "a/a/", "a/b/", "c/a/") + pick(g, "a", "b", "c")
}

// fill adds the entries below a directory.
func (g *generator) fill(dir string) {
	if g.IntN(8) == 0 {
		g.add(tar.TypeReg, path.Join(dir, ".wh..wh..opq"))
	}
	for _, base := range []string{"a", "b", "c"} {
		switch name := path.Join(dir, base); {
		case g.IntN(4) == 0:
		case g.IntN(5) >= 2+strings.Count(name, "/")*2-strings.Count(base, "a"):
			for range pick(g, 0, 0, 1, 1, 1) {
				g.add(tar.TypeDir, name)
			}
			g.fill(name)
			if g.rarely(12) {
				g.add(tar.TypeDir, name)
			}
		default:
			g.addAny(name)
		}
	}
}

func (g *generator) addAny(name string) {
	var targets []entry
	for _, e := range g.entries {
		targets = slices.DeleteFunc(targets, func(old entry) bool { return path.Clean("/"+old.Name) == path.Clean("/"+e.Name) })
		if e.Typeflag != tar.TypeDir && !strings.Contains(e.Name, ".wh.") {
			targets = append(targets, e)
		}
	}
	switch n := g.IntN(10); {
	case n == 0:
		g.add(tar.TypeReg, path.Join(path.Dir(name), ".wh."+path.Base(name)))
	case n == 1:
		g.add(tar.TypeSymlink, name).Linkname = pick(g, "", "/", "../") + g.anyPath()
	case n == 2:
		e := g.add(pick[byte](g, tar.TypeChar, tar.TypeBlock, tar.TypeFifo), name)
		e.Devmajor, e.Devminor = pick[int64](g, 0, 1, 259), pick[int64](g, 0, 3, 70_000)
	case n < 6 && targets != nil:
		e, target := g.add(tar.TypeLink, name), pick(g, targets...)
		if !g.rarely(8) {
			e.Header = target.Header
		}
		e.Typeflag, e.Name, e.Linkname = tar.TypeLink, name, target.Name
	default:
		for range pick(g, 1, 1, 1, 2) {
			g.add(tar.TypeReg, name).content = bytes.Repeat(fmt.Appendf(nil, "%08x", g.Uint32()), pick(g, 0, 1, 64, 513, 9000))
		}
	}
}

func (g *generator) add(kind byte, name string) *entry {
	h := tar.Header{
		Typeflag:   kind,
		Name:       pick(g, "", "", "./", "/") + name,
		Mode:       pick[int64](g, 0o755, 0o644, 0o700, 0, 0o1777, 0o4711),
		Uid:        pick(g, 0, 0, 1000, 70_000),
		Gid:        pick(g, 0, 0, 1000, 70_000),
		ModTime:    pick(g, time.Unix(0, 0), time.Unix(1+g.Int64N(1e9), 0), time.Unix(1+g.Int64N(1e9), g.Int64N(1e9))),
		Format:     tar.FormatPAX,
		PAXRecords: map[string]string{},
	}
	if g.IntN(4) == 0 {
		xattr := pick(g, [][2]string{
			{"user.a", name}, {"user.b", "\x00"}, {"user.empty", ""}, {"com.apple.provenance", "x"},
			{"security.capability", capNetRaw}, {"security.selinux", "system_u:object_r:bin_t:s0"},
		}...)
		h.PAXRecords["SCHILY.xattr."+xattr[0]] = xattr[1]
	}
	if g.rarely(30) {
		key := pick(g, "system.posix_acl_access", "system.posix_acl_default", "trusted.a")
		h.PAXRecords["SCHILY.xattr."+key] = someACL
	}
	if g.rarely(6) {
		h.Mode |= 0o2000
	}
	if g.rarely(80) {
		h.ModTime = time.Unix(pick[int64](g, -5, 1<<34), pick[int64](g, 0, 7))
	}
	g.entries = append(g.entries, entry{Header: h})
	return &g.entries[len(g.entries)-1]
}

// tarLayer writes an uncompressed layer.
func tarLayer(t *testing.T, entries ...entry) layerFile {
	b := tarOf(t, entries)
	f := layerFile{path: t.TempDir() + "/tar"}
	f.MediaType, f.Digest, f.Size = ocispec.MediaTypeImageLayer, digest.FromBytes(b), int64(len(b))
	must(t, os.WriteFile(f.path, b, 0o600))
	return f
}

// String lists the entries of the last layer.
func (g *generator) String() string {
	var b strings.Builder
	for _, e := range g.entries {
		fmt.Fprintf(&b, "\n%q %s %s %o %d:%d %q", e.Typeflag, e.Name, e.Linkname, e.Mode, e.Uid, e.Gid, e.PAXRecords)
	}
	return b.String()
}
