package inflate

import (
	"bytes"
	stdflate "compress/flate"
	stdgzip "compress/gzip"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
)

// A choppedReader passes on reads of random sizes up to most.
type choppedReader struct {
	r      io.Reader
	random *rand.Rand
	most   int
}

func chop(r io.Reader, random *rand.Rand) io.Reader {
	return choppedReader{r, random, []int{3, 100, 5000, 1 << 20, 1 << 20}[random.IntN(5)]}
}

func (c choppedReader) Read(p []byte) (int, error) {
	return c.r.Read(p[:min(len(p), 1+c.random.IntN(c.most))])
}

// readAll returns the output of a file, and its boundaries with copies of their windows.
func readAll(file []byte, random *rand.Rand) (plain []byte, boundaries []Boundary, _ error) {
	z, err := NewReader(iotest.DataErrReader(chop(bytes.NewReader(file), random)))
	if random.IntN(2) == 0 { // DataErrReader passes on only 1 KiB at a time
		z, err = NewReader(chop(bytes.NewReader(file), random))
	}
	if err != nil {
		return nil, nil, err
	}
	z.OnBoundary = func(b Boundary) {
		if len(boundaries) < 100 {
			b.Window = slices.Clone(b.Window)
			boundaries = append(boundaries, b)
		}
	}
	plain, err = io.ReadAll(chop(z, random))
	return plain, boundaries, err
}

func readReference(file []byte) ([]byte, error) {
	z, err := gzip.NewReader(bytes.NewReader(file))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(z)
}

func isCorrupt(err error) bool {
	_, ok := errors.AsType[stdflate.CorruptInputError](err)
	return ok
}

// refusesAtSameByte reports whether the standard library finds file corrupt after the same output. The reference then
// went on only because it decodes an empty code with an earlier one.
func refusesAtSameByte(file, output []byte) bool {
	z, err := stdgzip.NewReader(bytes.NewReader(file))
	if err != nil {
		return false
	}
	got, err := io.ReadAll(z)
	return isCorrupt(err) && bytes.Equal(got, output)
}

// compare checks file against the reference, and resumes at some of its boundaries.
func compare(t *testing.T, file []byte, random *rand.Rand) (isValid bool) {
	t.Helper()
	got, boundaries, err := readAll(file, random)
	want, wantErr := readReference(file)
	// The reference reads up to 25 bits ahead, so it may miss the last tokens or the fault of a file that was cut.
	isCut := wantErr == io.ErrUnexpectedEOF && (err == wantErr || isCorrupt(err)) && bytes.HasPrefix(got, want)
	isSame := bytes.Equal(got, want) && (err == wantErr || (isCorrupt(err) && isCorrupt(wantErr)))
	if !isSame && !isCut && !(isCorrupt(err) && refusesAtSameByte(file, got)) {
		t.Fatalf("got %d bytes and %v, want %d bytes and %v", len(got), err, len(want), wantErr)
	}
	if err != nil {
		return false
	}
	z := new(Reader)
	for range 2 {
		at := boundaries[random.IntN(len(boundaries))]
		if !bytes.HasSuffix(want[:at.Out], at.Window) {
			t.Fatalf("the window at %d is wrong", at.Out)
		}
		z.Resume(at, chop(bytes.NewReader(file[at.In:]), random))
		if resumed, err := io.ReadAll(chop(z, random)); err != nil || !bytes.Equal(resumed, want[at.Out:]) {
			t.Fatalf("resuming at %d: got %d bytes and %v, want %d", at.Out, len(resumed), err, len(want[at.Out:]))
		}
		point := flate.InflateCheckpoint{BitOffset: at.Bit, Window: at.Window}
		first, err := io.ReadAll(flate.NewReaderOpts(bytes.NewReader(file[at.In:]), flate.WithResumeFrom(point)))
		if err != nil || !bytes.HasPrefix(want[at.Out:], first) {
			t.Fatalf("the reference cannot resume at %d: %v", at.Out, err)
		}
	}
	return true
}

func TestValidFiles(t *testing.T) {
	t.Parallel()
	for seed := range uint64(60) {
		g := newGenerator(seed)
		file, plain := g.file([]int{5, 300, 30_000}[seed%3])
		if got, _, err := readAll(file, g.Rand); err != nil || !bytes.Equal(got, plain) || !compare(t, file, g.Rand) {
			t.Fatalf("seed %d: got %d bytes and %v, want %d", seed, len(got), err, len(plain))
		}
		for _, level := range []int{gzip.HuffmanOnly, gzip.BestSpeed, gzip.DefaultCompression} {
			var packed bytes.Buffer
			w, _ := gzip.NewWriterLevel(&packed, level)
			if _, err := w.Write(plain); errors.Join(err, w.Close()) != nil || !compare(t, packed.Bytes(), g.Rand) {
				t.Fatalf("seed %d, level %d: refused", seed, level)
			}
		}
	}
}

func TestDamagedFiles(t *testing.T) {
	t.Parallel()
	g := newGenerator(1)
	for range 3 {
		file, _ := g.file(40)
		for i := range file {
			compare(t, file[:i], g.Rand)
			damaged := slices.Clone(file)
			damaged[i] ^= 1 << g.IntN(8)
			compare(t, damaged, g.Rand)
		}
	}
}

func headers() (all [][]byte) {
	for flags := range 64 {
		for _, text := range []string{"", strings.Repeat("a", maxText-1), strings.Repeat("a", maxText)} {
			h := []byte(plainHeader)
			h[3] = byte(flags)
			if flags&hasExtra != 0 {
				h = append(h, 2, 0, 'x', 'y')
			}
			for _, flag := range []int{hasName, hasComment} {
				if flags&flag != 0 {
					h = append(append(h, text...), 0)
				}
			}
			if flags&hasHeaderCRC != 0 {
				h = binary.LittleEndian.AppendUint16(h, uint16(crc32.ChecksumIEEE(h)))
			}
			all = append(all, h)
		}
	}
	return all
}

func TestHeaders(t *testing.T) {
	t.Parallel()
	g := newGenerator(1)
	empty := member([]byte{3, 0}, nil)
	for _, h := range headers() {
		file := slices.Concat(h, empty[len(plainHeader):])
		compare(t, file, g.Rand)
		for _, end := range []int{11, 14, len(h) - 1, len(file)} {
			compare(t, slices.Concat(empty, file[:end]), g.Rand)
		}
	}
}

// match returns a stream that begins with one match, followed by enough literals for decodeFast or by none.
func match(distanceSymbol, literals int) []byte {
	g := newGenerator(0)
	g.write(1|fixedBlock<<1, 3)
	g.write(reverse(1, 7), 7) // a length of 3
	g.write(reverse(uint(distanceSymbol), 5), 5)
	g.write(0, distanceSymbols[distanceSymbol].width())
	for range literals {
		g.write(reverse(0x30, 8), 8)
	}
	g.write(0, 7)
	return g.stream
}

// The buffer holds earlier members and files, which a match must never reach.
func TestMatchStaysInItsWindow(t *testing.T) {
	t.Parallel()
	var secret bytes.Buffer
	w := gzip.NewWriter(&secret)
	for _, size := range []int{1, outLimit - 1, 3 * outSize} {
		secret.Reset()
		w.Reset(&secret)
		if _, err := w.Write(bytes.Repeat([]byte("s"), size)); errors.Join(err, w.Close()) != nil {
			t.Fatal(err)
		}
		for _, literals := range []int{0, 100} {
			for symbol := range maxDistanceSymbols {
				stream, distance := match(symbol, literals), int(distanceSymbols[symbol].base())
				z, _ := NewReader(io.MultiReader(bytes.NewReader(secret.Bytes()), bytes.NewReader(member(stream, nil))))
				if n, err := io.Copy(io.Discard, z); n != int64(size) || !isCorrupt(err) {
					t.Fatalf("distance %d in a new member: got %d bytes and %v, want %d and a refusal", distance, n, err, size)
				}
				for window, wantErr := range map[int]bool{distance - 1: true, distance: false} {
					z.Resume(Boundary{Out: 1 << 20, Window: make([]byte, window)}, bytes.NewReader(stream))
					if got, err := io.ReadAll(z); isCorrupt(err) != wantErr || bytes.Contains(got, []byte("s")) {
						t.Fatalf("distance %d with a window of %d: got %q and %v", distance, window, got, err)
					}
				}
			}
		}
	}
}

func TestEmptyCodeIsNotAnEarlierOne(t *testing.T) {
	t.Parallel()
	g, literals := newGenerator(0), make(code, 258)
	literals['a'], literals[256], literals[257] = 1, 2, 2
	for isLast, distances := range []code{{1}, {0}} {
		g.write(uint(isLast)|dynamicBlock<<1, 3)
		g.writeDynamicHeader(literals, distances)
		g.write(0b01_0_11_0, 6) // "a", a match of three, and the end
	}
	file := member(g.stream, []byte("aaaaaaaa"))
	if got, _, err := readAll(file, g.Rand); !isCorrupt(err) || !refusesAtSameByte(file, got) {
		t.Errorf("got %q and %v, want the standard library's refusal", got, err)
	}
	if _, err := readReference(file); err != nil {
		t.Errorf("the reference refuses it too (%v), so the package comment is outdated", err)
	}
}

// A reader of a layer that is still arriving must get the bytes that are there.
func TestReturnsOutputBeforeItWaits(t *testing.T) {
	t.Parallel()
	g := newGenerator(3)
	file, plain := g.file(30_000)
	z, _ := NewReader(bytes.NewReader(file))
	for done := 0; done < len(plain); {
		n, err := z.Read(make([]byte, 20_000))
		done += n
		cut, _ := NewReader(io.MultiReader(bytes.NewReader(file[:z.Consumed()]), iotest.ErrReader(io.ErrClosedPipe)))
		if _, cutErr := io.ReadFull(cut, make([]byte, done)); err != nil || cutErr != nil {
			t.Fatalf("the first %d bytes do not yield %d: %v, %v", z.Consumed(), done, err, cutErr)
		}
		if _, err := io.ReadAll(cut); err != io.ErrClosedPipe {
			t.Fatalf("got %v, want the source's error", err)
		}
	}
}

// FuzzReader compares whole files, raw streams whose trailer it corrects, and generated files that it damages.
func FuzzReader(f *testing.F) {
	for seed := range uint64(8) {
		g := newGenerator(seed)
		file, _ := g.file(60)
		f.Add(file, seed)
		f.Add(g.stream, seed)
	}
	f.Add(slices.Concat(headers()[93], member([]byte{3, 0}, nil)[len(plainHeader):]), uint64(0))
	f.Fuzz(func(t *testing.T, b []byte, seed uint64) {
		g := newGenerator(seed)
		compare(t, b, g.Rand)

		rest := bytes.NewReader(b)
		plain, _ := io.ReadAll(flate.NewReader(rest)) // an invalid stream is compared too
		raw := member(b[:len(b)-rest.Len()], plain)
		compare(t, slices.Concat(raw, raw), g.Rand)

		tokens := 200
		if seed%64 == 0 { // enough to move the window
			tokens = 20_000
		}
		file, _ := g.file(tokens)
		for _, flip := range b[:min(len(b), int(seed%3))] {
			file[g.IntN(len(file))] ^= flip
		}
		compare(t, file, g.Rand)
	})
}
