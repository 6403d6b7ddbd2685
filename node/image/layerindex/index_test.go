package layerindex

import (
	"archive/tar"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// tarOf gives each regular file its name as its bytes.
func tarOf(t testing.TB, headers ...tar.Header) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, h := range headers {
		if h.Typeflag == tar.TypeReg {
			h.Size = int64(len(h.Name))
		}
		if err := w.WriteHeader(&h); err != nil {
			t.Fatal(err)
		}
		_, _ = w.Write([]byte(h.Name)[:h.Size]) // Close tells
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func indexOf(size uint64, all ...entry) []byte {
	b := binary.AppendUvarint([]byte(magic), size)
	for _, e := range all {
		b = e.appendTo(b)
	}
	return b
}

// The index has the correct offset for every file in a tar.
func TestFilesAreFound(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		headers := make([]tar.Header, 1+random.IntN(30))
		for i := range headers {
			name := []string{"", "./", "/"}[random.IntN(3)] + strings.Repeat("dïr/", random.IntN(60)) + fmt.Sprint("file ", random.IntN(20))
			headers[i] = tar.Header{Typeflag: tar.TypeReg, Name: name, Format: []tar.Format{tar.FormatPAX, tar.FormatGNU}[random.IntN(2)]}
		}
		b := tarOf(t, headers...)
		index, err := Build(t.Context(), bytes.NewReader(b), int64(len(b)))
		if err != nil {
			t.Fatal(err)
		}
		if same, _, err := BuildFrom(t.Context(), bytes.NewBuffer(b)); !bytes.Equal(same, index) {
			t.Fatalf("a stream has another index: %v", err)
		}
		tree, err := Parse(index, int64(len(b)))
		if err != nil {
			t.Fatal(err)
		}
		for _, h := range headers {
			if f := tree.find(h.Name); f == nil || string(b[f.offset:][:f.size]) != f.name {
				t.Fatalf("%s is %+v", h.Name, f)
			}
		}
	}
}

func TestWrongIndexes(t *testing.T) {
	t.Parallel()
	const size = 4096
	file := entry{kind: tar.TypeReg, name: "a", size: 1, offset: 512}
	for why, index := range map[string][]byte{
		"not the index":               indexOf(size+512, file),
		"damaged":                     indexOf(size, file)[:12],
		"outside of the tar's":        indexOf(size, entry{kind: tar.TypeReg, name: "a", size: 513, offset: size - 512}),
		"lies outside":                indexOf(size, entry{kind: tar.TypeReg, name: "a", size: 1, offset: 100}),
		"target is not in this layer": indexOf(size, entry{kind: tar.TypeLink, name: "a", link: "b"}),
		"link without a target":       indexOf(size, entry{kind: tar.TypeSymlink, name: "a"}),
		"sparse":                      indexOf(size, entry{kind: tar.TypeGNUSparse, name: "a"}),
		"not a directory":             indexOf(size, entry{kind: tar.TypeSymlink, name: "a", link: "/"}, entry{kind: tar.TypeDir, name: "a/b"}),
		"only root may set":           indexOf(size, entry{kind: tar.TypeDir, name: "a", xattrs: map[string]string{"trusted.overlay.redirect": "/"}}),
		"invalid whiteout":            indexOf(size, entry{kind: tar.TypeReg, name: ".wh..."}),
		"too long":                    indexOf(size, entry{kind: tar.TypeDir, name: strings.Repeat("a", 256)}),
	} {
		if _, err := Parse(index, size); !errors.Is(err, ErrUnmountable) || !strings.Contains(err.Error(), why) {
			t.Errorf("%s: %v", why, err)
		}
	}
}

func TestTenMillionNames(t *testing.T) {
	index := indexOf(512)
	for i := range 10_000 {
		index = (&entry{kind: tar.TypeDir, name: fmt.Sprint(i, strings.Repeat("/a", 1000))}).appendTo(index)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := Parse(index, 512)
	runtime.ReadMemStats(&after)
	if took := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, ErrUnmountable) || took > 256<<20 {
		t.Errorf("after taking %d bytes: %v", took, err)
	}
}

// Every index that Parse accepts can be written as a file system.
func FuzzParse(f *testing.F) {
	b := tarOf(f,
		tar.Header{Typeflag: tar.TypeReg, Name: "a/b", PAXRecords: map[string]string{"SCHILY.xattr.user.a": "b"}},
		tar.Header{Typeflag: tar.TypeLink, Name: "c", Linkname: "a/b"}, tar.Header{Typeflag: tar.TypeSymlink, Name: "d", Linkname: "c"},
		tar.Header{Typeflag: tar.TypeReg, Name: "a/.wh..wh..opq"}, tar.Header{Typeflag: tar.TypeReg, Name: ".wh.e"},
		tar.Header{Typeflag: tar.TypeChar, Name: "null", Devmajor: 1, Devminor: 3})
	index, err := Build(f.Context(), bytes.NewReader(b), int64(len(b)))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(index)
	f.Add(indexOf(uint64(len(b))))
	path := filepath.Join(f.TempDir(), "erofs")
	f.Fuzz(func(t *testing.T, index []byte) {
		tree, err := Parse(index, int64(len(b)))
		if err != nil {
			return
		}
		out, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(tree.WriteEROFS(out), out.Close()); err != nil {
			t.Error(err)
		}
	})
}
