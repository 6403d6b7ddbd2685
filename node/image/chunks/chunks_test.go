package chunks

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"testing/iotest"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
)

// file is one of a tar that a test makes.
type file struct {
	name string
	data []byte
	at   int64
}

func pack(t testing.TB, files []file) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range files {
		h := &tar.Header{Name: f.name, Size: int64(len(f.data)), Mode: 0o644, ModTime: time.Unix(f.at, 0), Typeflag: tar.TypeReg}
		if err := w.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(f.data); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func noise(seed uint64, n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8), 1}).Read(b)
	return b
}

// someFiles are 200 of 1 byte to 200 KB.
func someFiles() []file {
	sizes := rand.New(rand.NewPCG(1, 2))
	files := make([]file, 200)
	for i := range files {
		files[i] = file{fmt.Sprintf("usr/share/%03d", i), noise(uint64(i), 1+sizes.IntN(1<<(1+sizes.IntN(18)))), 1_700_000_000}
	}
	return files
}

func mustCut(t testing.TB, b []byte) List {
	t.Helper()
	l, err := Cut(bytes.NewReader(b))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// missing is how much of a layer is not in an old one, after everything else was copied and
// found right.
func missing(t testing.TB, old, wanted []byte) int64 {
	t.Helper()
	w := NewWanted(mustCut(t, wanted))
	got := make([]byte, len(wanted))
	for _, c := range w.Find(mustCut(t, old)) {
		copy(got[c.To:], old[c.From:c.From+int64(c.Len)])
	}
	left := int64(0)
	for _, r := range w.Missing() {
		copy(got[r.From:r.To], wanted[r.From:r.To])
		left += r.To - r.From
	}
	if left != w.Left() {
		t.Errorf("%d bytes are missing in runs, and %d are left", left, w.Left())
	}
	if !bytes.Equal(got, wanted) {
		t.Error("what was copied and what was missing do not make the layer")
	}
	return left
}

func TestMissing(t *testing.T) {
	t.Parallel()
	files := someFiles()
	old := pack(t, files)
	change := func(f func([]file) []file) []byte { return pack(t, f(append([]file(nil), files...))) }
	for name, c := range map[string]struct {
		wanted []byte
		most   int64
	}{
		"the same": {old, 0},
		"one file changed": {change(func(f []file) []file {
			f[100].data = noise(999, 20_000)
			return f
		}), 20_000 + 2*MaxChunk},
		"one file more": {change(func(f []file) []file {
			return append(f[:50:50], append([]file{{"usr/new", noise(998, 50_000), 1}}, f[50:]...)...)
		}), 50_000 + 2*MaxChunk},
		"other times": {change(func(f []file) []file {
			for i := range f {
				f[i].at++
			}
			return f
		}), int64(len(old)) / 5},
		"nothing in common": {noise(997, 1<<20), 1 << 20},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := missing(t, old, c.wanted); got > c.most {
				t.Errorf("%d of %d bytes are missing, at most %d were expected", got, len(c.wanted), c.most)
			}
		})
	}
}

// Non-tar data is chunked by content, so prepending bytes changes few chunks.
func TestNoTar(t *testing.T) {
	t.Parallel()
	old := noise(5, 4<<20)
	if got := missing(t, old, append([]byte("abc"), old...)); got > 2*MaxChunk {
		t.Errorf("%d bytes are missing", got)
	}
	l := mustCut(t, old)
	if average := len(old) / len(l); average < 24<<10 || average > 48<<10 {
		t.Errorf("chunks are %d bytes long on the average", average)
	}
}

// Chunk boundaries do not depend on read sizes, even in a broken tar.
func TestCutIsDeterministic(t *testing.T) {
	t.Parallel()
	whole := pack(t, someFiles())
	for _, b := range [][]byte{whole, whole[:len(whole)/2], whole[700:], bytes.Repeat([]byte{0}, 3<<20), {1}, nil} {
		want := mustCut(t, b)
		got, err := Cut(iotest.HalfReader(iotest.DataErrReader(bytes.NewReader(b))))
		if err != nil || !bytes.Equal(want.Encode(), got.Encode()) {
			t.Errorf("%d bytes are cut otherwise when they come slowly: %v", len(b), err)
		}
		if want.Size() != int64(len(b)) {
			t.Errorf("chunks of %d bytes have %d", len(b), want.Size())
		}
	}
	broken := errors.New("disk")
	if _, err := Cut(io.MultiReader(bytes.NewReader(whole), iotest.ErrReader(broken))); !errors.Is(err, broken) {
		t.Errorf("an error of the disk becomes %v", err)
	}
}

// Cut gives up on an endless layer.
func TestEndless(t *testing.T) {
	t.Parallel()
	header := pack(t, []file{{"a", noise(1, largeFile), 1}})[:tarBlock+largeFile]
	if _, err := Cut(&again{b: header}); !errors.Is(err, ErrTooMany) {
		t.Errorf("got %v", err)
	}
}

// again repeats bytes for ever.
type again struct {
	b  []byte
	at int
}

func (a *again) Read(b []byte) (n int, _ error) {
	for n < len(b) {
		c := copy(b[n:], a.b[a.at:])
		n, a.at = n+c, (a.at+c)%len(a.b)
	}
	return n, nil
}

func TestSketch(t *testing.T) {
	t.Parallel()
	files := someFiles()
	old := mustCut(t, pack(t, files)).Sketch()
	files[3].data = noise(77, 9000)
	near, far := mustCut(t, pack(t, files)).Sketch(), mustCut(t, noise(9, 8<<20)).Sketch()
	if len(old) != sketchSize || old.Like(old) != sketchSize || old.Like(near) < 55 || old.Like(far) != 0 {
		t.Errorf("%d hashes: %d shared with itself, %d with one like it, %d with another", len(old), old.Like(old), old.Like(near), old.Like(far))
	}
}

// What could not be copied is looked for again.
func TestLacks(t *testing.T) {
	t.Parallel()
	l := mustCut(t, noise(3, 1<<20))
	w := NewWanted(l)
	all := w.Find(l)
	if w.Left() != 0 || len(w.Find(l)) != 0 {
		t.Fatalf("%d bytes are left of the same layer", w.Left())
	}
	w.Lacks(all[2])
	w.Lacks(all[2])
	again := w.Find(l)
	if len(again) != 1 || again[0] != all[2] || w.Left() != 0 {
		t.Errorf("found %v again, and %d bytes are left", again, w.Left())
	}
}

func FuzzDecode(f *testing.F) {
	l := mustCut(f, noise(4, 100_000))
	f.Add(l.Encode(), int64(100_000))
	f.Add([]byte{1}, int64(0))
	f.Add([]byte{1, 0x81, 0, 1, 2, 3, 4, 5, 6, 7, 8}, int64(1))
	f.Add([]byte{1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1, 1, 2, 3, 4, 5, 6, 7, 8}, int64(-1))
	f.Fuzz(func(t *testing.T, b []byte, size int64) {
		l, err := Decode(b, size)
		if err != nil {
			if !errors.Is(err, ErrBadList) {
				t.Errorf("error %v is no ErrBadList", err)
			}
			return
		}
		if !bytes.Equal(l.Encode(), b) || l.Size() != size {
			t.Errorf("%x is read as another list", b)
		}
	})
}

// The chunks of any input cover it exactly, and identical data is matched.
func FuzzCut(f *testing.F) {
	b := pack(f, []file{{"a", noise(1, 5000), 1}, {"b", nil, 2}, {"c", noise(2, 70_000), 3}})
	f.Add(b, uint32(6000))
	f.Add(b[100:], uint32(0))
	huge := bytes.Clone(b)
	copy(huge[124:], "77777777777")
	f.Add(huge, uint32(9))
	f.Fuzz(func(t *testing.T, b []byte, cutAt uint32) {
		l := mustCut(t, b)
		if l.Size() != int64(len(b)) {
			t.Fatalf("the chunks of %d bytes have %d", len(b), l.Size())
		}
		missing(t, b[:int(cutAt)%(len(b)+1)], b)
	})
}

func BenchmarkCut(b *testing.B) {
	data := pack(b, someFiles())
	b.SetBytes(int64(len(data)))
	for b.Loop() {
		mustCut(b, data)
	}
}

// Many small files make no long list, and a change to one of them moves nothing else.
func TestManySmallFiles(t *testing.T) {
	t.Parallel()
	n := 100_000
	if !testenv.Nightly() {
		n = 10_000
	}
	of := func(changed int) List {
		r, w := io.Pipe()
		go func() {
			tw := tar.NewWriter(w)
			data := make([]byte, 300)
			for i := range n {
				copy(data, fmt.Sprint(i, " ", i == changed))
				err := tw.WriteHeader(&tar.Header{Name: fmt.Sprintf("node_modules/%06d", i), Size: int64(len(data)), Mode: 0o644, Typeflag: tar.TypeReg})
				if err == nil {
					_, err = tw.Write(data)
				}
				if err != nil {
					_ = w.CloseWithError(err)
					return
				}
			}
			_ = w.CloseWithError(tw.Close())
		}()
		l, err := Cut(r)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	old, next := of(-1), of(n/2)
	w := NewWanted(next)
	w.Find(old)
	if w.Left() == 0 || w.Left() > 2*MaxChunk || len(next.Encode()) > int(next.Size()/1000) {
		t.Errorf("%d of %d bytes are missing, by a list of %d", w.Left(), next.Size(), len(next.Encode()))
	}
}
