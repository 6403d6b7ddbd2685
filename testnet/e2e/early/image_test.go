//go:build e2e

package early

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sys/unix"

	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// dataFiles is the number of files of 1 MiB in the base layer.
const dataFiles = 40

func data(i int) []byte {
	b, _ := io.ReadAll(io.LimitReader(rand.NewChaCha8([32]byte{byte(i)}), 1<<20))
	return b
}

type entry struct {
	tar.Header
	content []byte
}

func file(name string, content []byte) entry {
	return entry{tar.Header{Name: name, Mode: 0o755}, content}
}

func dir(name string, mode int64, uid int) entry {
	return entry{Header: tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: mode, Uid: uid}}
}

func tarOf(t *testing.T, entries []entry) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, e := range entries {
		e.Size = int64(len(e.content))
		must(t, w.WriteHeader(&e.Header))
		_, _ = w.Write(e.content) // Close reports errors
	}
	must(t, w.Close())
	return b.Bytes()
}

func gzipLayer(t *testing.T, entries ...entry) testnet.Blob {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.NoCompression)
	plain := tarOf(t, entries)
	_, err := z.Write(plain)
	must(t, err, z.Close())
	return testnet.Blob{MediaType: ocispec.MediaTypeImageLayerGzip, Data: b.Bytes(), DiffID: digest.FromBytes(plain)}
}

// baseLayer has /shell, /word and /data.
func baseLayer(t *testing.T, word string) testnet.Blob {
	program, err := exec.Command("go", "run", "-ldflags=-s -w", "-exec", "cat", "./testdata/shell").Output()
	must(t, err)
	ping := file("ping", []byte("ping"))
	ping.Mode, ping.PAXRecords = 0o4755, map[string]string{
		"SCHILY.xattr.security.capability": "\x01\x00\x00\x02\x00\x20" + strings.Repeat("\x00", 14),
	}
	entries := []entry{
		file("shell", program), file("word", []byte(word+"\n")), file("gone", nil), file("opaque/old", nil), ping,
		dir("tmp", 0o1777, 0), dir("home/ann", 0o750, 1000),
		{Header: tar.Header{Typeflag: tar.TypeLink, Name: "hard", Linkname: "word", Mode: 0o755}},
		{Header: tar.Header{Typeflag: tar.TypeSymlink, Name: "soft", Linkname: "word", Mode: 0o777}},
	}
	for i := range dataFiles {
		entries = append(entries, file(fmt.Sprint("data/", i), data(i)))
	}
	return gzipLayer(t, entries...)
}

// imageOn returns an image with two more layers. The middle one has whiteouts, and does not list its directories.
func imageOn(t *testing.T, base testnet.Blob, top string) testnet.Image {
	middle := gzipLayer(t, file("tmp/a", nil), file("home/ann/b", nil), file(".wh.gone", nil), file("opaque/.wh..wh..opq", nil))
	return testnet.Image{
		Blobs: []testnet.Blob{base, middle, gzipLayer(t, file("top", []byte(top+"\n")))},
		Run:   ocispec.ImageConfig{Entrypoint: []string{"/shell"}},
	}
}

// describe returns the mode, owner, capabilities and content of each file below root, but not the content of /data.
func describe(t *testing.T, root string) map[string]string {
	all := map[string]string{}
	must(t, filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		var stat unix.Stat_t
		must(t, err, unix.Lstat(path, &stat))
		name := strings.TrimPrefix(path, root)
		var content []byte
		if e.Type().IsRegular() && !strings.HasPrefix(name, "/data/") {
			content, err = os.ReadFile(path)
		}
		link, _ := os.Readlink(path)
		capabilities := make([]byte, 24)
		_, _ = unix.Lgetxattr(path, "security.capability", capabilities)
		all[name] = fmt.Sprintf("%o %d:%d %s %x %x", stat.Mode, stat.Uid, stat.Gid, link, capabilities, sha256.Sum256(content))
		return err
	}))
	return all
}
