package fsdiff

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
)

// tarOf writes entries: "dir/", "file=bytes", "link->target", "name=>other", each perhaps followed by "|mode 4755",
// "|uid 1", "|attr x" or "|dev 5". Each tar has its own times.
func tarOf(text string) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for line := range strings.SplitSeq(text, ", ") {
		line, more, _ := strings.Cut(line, "|")
		h, content := &tar.Header{Name: line, Mode: 0o644, Typeflag: tar.TypeReg, ModTime: time.Unix(seconds.Add(1), 0)}, ""
		if name, to, ok := strings.Cut(line, "->"); ok {
			h.Name, h.Linkname, h.Typeflag = name, to, tar.TypeSymlink
		} else if name, to, ok := strings.Cut(line, "=>"); ok {
			h.Name, h.Linkname, h.Typeflag = name, to, tar.TypeLink
		} else if strings.HasSuffix(line, "/") {
			h.Typeflag, h.Mode = tar.TypeDir, 0o755
		} else if h.Name, content, _ = strings.Cut(line, "="); isScripts(h.Name) {
			content = string(tarOf("script=" + content))
		}
		key, value, _ := strings.Cut(more, " ")
		switch n, _ := strconv.ParseInt(value, 8, 64); key {
		case "mode":
			h.Mode = n
		case "uid":
			h.Uid = int(n)
		case "attr":
			h.PAXRecords = map[string]string{"SCHILY.xattr.security.capability": value}
		case "dev":
			h.Typeflag, h.Devminor = tar.TypeChar, n
		}
		h.Size = int64(len(content))
		err := w.WriteHeader(h)
		if err == nil {
			_, err = io.WriteString(w, content)
		}
		if err != nil {
			panic(err)
		}
	}
	w.Close()
	return b.Bytes()
}

var seconds atomic.Int64

func layerOf(b []byte) Layer {
	return Layer{ID: digest.FromBytes(b), DiffID: digest.FromBytes(b), Open: func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(b)), nil }}
}

// layersOf reads layers with "; " between them.
func layersOf(text string) (all []Layer) {
	for one := range strings.SplitSeq(text, "; ") {
		if one != "" {
			all = append(all, layerOf(tarOf(one)))
		}
	}
	return all
}

func inShort(r Result) string {
	var all []string
	for _, d := range r.Differences {
		all = append(all, strings.TrimSpace(strings.Join([]string{map[bool]string{true: "log"}[d.Log], d.Kind, d.Path, d.How}, " ")))
	}
	return strings.Join(all, "; ")
}

func TestPairs(t *testing.T) {
	t.Parallel()
	const through = "engines unpack it in different ways"
	for _, tt := range []struct{ base, a, b, want string }{
		{"", "a=1, d/, d/b=2", "./d/b=2; /a=1", ""},
		{"", "a=1", "a=2", "changed /a"},
		{"", "a=1", "a=1|mode 4755", "changed /a mode was 0644, is 4755"},
		{"", "a=1", "a=1|uid 7", "changed /a owner was 0:0, is 7:0"},
		{"", "a=1", "a=1|attr x", "changed /a extended attributes"},
		{"", "a->b", "a->c", `changed /a led to "b", leads to "c"`},
		{"", "a->b, b->a", "b->a, a->b", ""},
		{"", "a|dev 1", "a|dev 2", `changed /a led to "0:1", leads to "0:2"`},
		{"", "a=1", "a/, a/b=1", "changed /a was a file, is a directory; added /a/b"},
		{"", "a=1, b=>a", "b=1, a=>b", ""},
		{"", "a=1, b=>a", "a=1, b=1", "changed /b hard links"},
		{"", "a=1, b=>a; a=2", "a=2, b=1", ""},
		{"", "a=1, b=>a", "a=1, b=>a|mode 4755", "changed /a mode was 0644, is 4755; changed /b mode was 0644, is 4755"},
		{"", "d/a=1, d/b=2; d/.wh.a", "d/b=2", ""},
		{"", "d/a=1, d/e/b=2; d/e/c=3, d/.wh..wh..opq", "d/e/c=3", ""},
		{"", "d/a=1; d=2; d/", "d/", ""},
		{"a=1, b=2", ".wh.a", "c=3", "added /a; added /c"},
		{"a=1, run/", "a=1, run/", "", ""},
		{"a=1", "a=2", "", "changed /a"},
		{"d/a=1, d/b=2", "d/.wh..wh..opq, d/b=2", "d/.wh.a", ""},
		{"d/a=1, d/b=2", "d/.wh..wh..opq, d/b=2", "d/b=2", "added /d/a"},
		{"a=1, b=>a; .wh.a", "b=1", "", ""},
		{"a=1, b=2", "c=>a", "c=>b", "changed /c bytes, hard links"},
		{"", "lib/apk/db/scripts.tar=x", "lib/apk/db/scripts.tar=x", ""},
		{"", "lib/apk/db/scripts.tar=x", "lib/apk/db/scripts.tar=y", "changed /lib/apk/db/scripts.tar"},
		{"var/log/apt/, var/cache/apt/", "var/log/dpkg.log=1", "var/log/dpkg.log=2, var/cache/apt/a.bin", "log added /var/cache/apt/a.bin; log changed /var/log/dpkg.log"},
		{"var/log/apt/", "", "var/log/apt/x=1|mode 755", "added /var/log/apt/x"},
		{"var/log/apt/, sh=1", "", "var/log/apt/x=>sh", "added /var/log/apt/x"},
		{"var/log/apt/", "", "var/log/apt/x->/bin, var/log/apt/x/ls=evil; var/log/apt/.wh.x", "added /var/log/apt/x/ls " + through},
		{"etc/", "etc/hosts=, proc/", "etc/hostname=x", "added /etc/hostname"},
		{"", "b=1", "b=1, a=evil, .wh.a", "added /a " + through},
	} {
		for _, doubt := range []bool{false, true} {
			base := layersOf(tt.base)
			r, err := Compare(t.Context(), slices.Concat(base, layersOf(tt.a)), slices.Concat(base, layersOf(tt.b)), doubt)
			if got := inShort(r); got != tt.want || err != nil {
				t.Errorf("%q and %q over %q: %q, %v; want %q", tt.a, tt.b, tt.base, got, err, tt.want)
			}
		}
	}
}

func TestCommonLayersAreNotRead(t *testing.T) {
	t.Parallel()
	unread := Layer{ID: "sha256:1", DiffID: digest.FromString("base"), Open: func(context.Context) (io.ReadCloser, error) { return nil, errors.New("it was read") }}
	a, b := append([]Layer{unread}, layersOf("d/, d/a=1, .wh.b")...), append([]Layer{unread}, layersOf("d/, d/a=2; .wh.b")...)
	if r, err := Compare(t.Context(), a, b, false); inShort(r) != "changed /d/a" || r.Unread != 1 || r.Files != 2 || err != nil {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestFalseDiffIDHidesNothing(t *testing.T) {
	t.Parallel()
	a, b := layersOf("base=good"), layersOf("base=evil")
	b[0].DiffID = a[0].DiffID
	if r, err := Compare(t.Context(), a, b, false); inShort(r) != "changed /base" || err != nil {
		t.Errorf("%+v, %v", r, err)
	}
	if _, err := Compare(t.Context(), a, b, true); err == nil || !strings.Contains(err.Error(), "does not unpack to") {
		t.Errorf("a false diff ID gives %v", err)
	}
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { clear(b); return len(b), nil }

func TestBadLayers(t *testing.T) {
	t.Parallel()
	streamed := func(write func(*tar.Writer) error) Layer {
		return Layer{Open: func(context.Context) (io.ReadCloser, error) {
			r, w := io.Pipe()
			go func() { w.CloseWithError(write(tar.NewWriter(w))) }()
			return r, nil
		}}
	}
	for words, l := range map[string]Layer{
		"has .. in it":       layerOf(tarOf("a/../../etc/passwd=1")),
		"more than 4096":     layerOf(tarOf(strings.Repeat("a/", 3000) + "b")),
		"must name a file":   layerOf(tarOf("a/.wh...")),
		"does not have":      layerOf(tarOf("a=>b, b=>a")),
		"unexpected EOF":     layerOf(tarOf("a=" + strings.Repeat("x", 2000))[:1000]),
		"invalid tar header": layerOf(bytes.Repeat([]byte("no tar "), 200)),
		"more than 100 GiB":  streamed(func(w *tar.Writer) error { return w.WriteHeader(&tar.Header{Name: "a", Size: 1 << 40}) }),
		"more than 1000000 files": streamed(func(w *tar.Writer) (err error) { // few entries, but each makes many directories
			for i := 0; i < 600 && err == nil; i++ {
				err = w.WriteHeader(&tar.Header{Name: fmt.Sprint(i, strings.Repeat("/a", 2000))})
			}
			return errors.Join(err, w.Close())
		}),
	} {
		if _, err := Compare(t.Context(), []Layer{l}, nil, false); !errors.Is(err, ErrLayer) || !strings.Contains(err.Error(), words) {
			t.Errorf("%.300v, want %q", err, words)
		}
	}
	r := reader{files: MaxFiles}
	if _, err := r.readLayers(t.Context(), layersOf("a")); !errors.Is(err, ErrLayer) {
		t.Errorf("one file too many gives %v", err)
	}
	if _, err := io.Copy(io.Discard, &limitedReader{t.Context(), zeros{}, 1 << 20}); !errors.Is(err, errTooLarge) {
		t.Errorf("an endless layer gives %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	endless := Layer{Open: func(context.Context) (io.ReadCloser, error) { cancel(); return io.NopCloser(zeros{}), nil }}
	if _, err := Compare(ctx, []Layer{endless}, nil, false); !errors.Is(err, context.Canceled) {
		t.Errorf("an interruption gives %v", err)
	}
}

// Arbitrary layers yield a result or an error. An image equals itself, and differences are symmetric.
func FuzzCompare(f *testing.F) {
	f.Add(tarOf("a=1, b=>a, d/, d/e->a, d/e/f=1"), tarOf("d/.wh..wh..opq, .wh.a, lib/apk/db/scripts.tar=x, c|dev 1"))
	f.Fuzz(func(t *testing.T, lower, upper []byte) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second) // a sparse file may be large
		defer cancel()
		a, b := []Layer{layerOf(lower)}, []Layer{layerOf(lower), layerOf(upper)}
		forth, err := Compare(ctx, a, b, false)
		if err != nil {
			if !errors.Is(err, ErrLayer) && ctx.Err() == nil {
				t.Fatal(err)
			}
			return
		}
		back, _ := Compare(ctx, b, a, true)
		again := []Layer{{Open: b[0].Open}, {Open: b[1].Open}}
		if same, _ := Compare(ctx, b, again, false); ctx.Err() == nil && (len(back.Differences) != len(forth.Differences) || len(same.Differences) > 0) {
			t.Errorf("forth %q, back %q, with itself %q", inShort(forth), inShort(back), inShort(same))
		}
	})
}
