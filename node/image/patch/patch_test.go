package patch

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

var update = flag.Bool("update", false, "write the stored patch again; that needs a new Format")

func section(b []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
}

func workspace() Workspace { return Workspace{Dir: os.TempDir()} }

var errNoSpace = errors.New("no space")

// limited returns a Workspace for that many bytes.
func limited(dir string, left int64) Workspace {
	return Workspace{Dir: dir, Grow: func(n int64) error {
		left -= n
		if left < 0 {
			return errNoSpace
		}
		return nil
	}}
}

func makePatch(ctx context.Context, base, layer []byte) ([]byte, error) {
	var out bytes.Buffer
	err := Make(ctx, workspace(), &out, section(base), section(layer))
	return out.Bytes(), err
}

func restore(ctx context.Context, ws Workspace, base, patch []byte, size int) ([]byte, error) {
	b, err := OpenBase(ctx, ws, section(base))
	if err != nil {
		return nil, err
	}
	defer b.Close()
	var out bytes.Buffer
	err = b.Restore(&out, int64(size), section(patch))
	return out.Bytes(), err
}

// roundTrip returns the patch, after it has restored the layer in the scratch space that it names.
func roundTrip(t testing.TB, base, layer []byte) []byte {
	t.Helper()
	patch, err := makePatch(t.Context(), base, layer)
	if err != nil {
		t.Fatalf("Make: %v", err)
	}
	wantRestored(t, base, patch, layer)
	return patch
}

func wantRestored(t testing.TB, base, patch, layer []byte) {
	t.Helper()
	info, infoErr := ReadInfo(section(patch))
	got, err := restore(t.Context(), limited(os.TempDir(), info.Scratch), base, patch, len(layer))
	if err := errors.Join(infoErr, err); err != nil || !bytes.Equal(got, layer) {
		t.Fatalf("restored %d other bytes for %d: %v", len(got), len(layer), err)
	}
}

func TestRestoresAllCompressors(t *testing.T) {
	t.Parallel()
	all := compressors()
	names := slices.Sorted(maps.Keys(all))
	for seed, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(uint64(seed), 0))
			tars := versions(r.Uint64(), 40_000+r.IntN(80_000))
			layer := all[name](tars[1])
			if patch := roundTrip(t, all[name](tars[0]), layer); len(patch) > len(layer)/3 {
				t.Errorf("the patch has %d bytes, and the layer %d", len(patch), len(layer))
			}
			roundTrip(t, all[names[r.IntN(len(names))]](tars[0]), layer)
		})
	}
}

// These are larger than all buffers and windows.
func TestRestoresLargeLayers(t *testing.T) {
	t.Parallel()
	for _, name := range testenv.Sample(t, []string{"klauspost5", "plain", "standard0", "standard6", "members"}, 1) {
		compress, tars := compressors()[name], versions(7, 2<<20)
		layer := compress(tars[1])
		if patch := roundTrip(t, compress(tars[0]), layer); len(patch) > len(layer)/6 {
			t.Errorf("%s: the patch has %d bytes, and the layer %d", name, len(patch), len(layer))
		}
	}
}

// In quadratic time, this would take many minutes.
func TestRepeatedContentGrows(t *testing.T) {
	for _, unit := range []string{"\x00", "seven b", strings.Repeat("a", 99) + "b"} {
		start := noise(rand.New(rand.NewPCG(1, 1)), 1000)
		layer := func(size int) []byte { return append(bytes.Clone(start), strings.Repeat(unit, size/len(unit))...) }
		if p := roundTrip(t, layer(3<<20), layer(6<<20)); len(p) > 30_000 {
			t.Errorf("the patch for more of %q has %d bytes", unit, len(p))
		}
	}
}

func TestUnchangedStreamsAreNotInflated(t *testing.T) {
	t.Parallel()
	tar := versions(8, 100_000)[0]
	info, err := ReadInfo(section(roundTrip(t, tar, append(bytes.Clone(tar), "more"...))))
	if want := int64(2 * (len(tar) + hintPadding)); err != nil || info.Scratch != want {
		t.Errorf("it needs %d bytes of scratch files, want %d: %v", info.Scratch, want, err)
	}
}

func TestStoredPatch(t *testing.T) {
	t.Parallel()
	read := func(name string) []byte {
		b, err := os.ReadFile("testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	if *update {
		tars, all := versions(9, 60_000), compressors()
		base, layer := all["standard6"](tars[0]), all["flushes"](tars[1])
		err := errors.Join(
			os.WriteFile("testdata/base.gz", base, 0o644),
			os.WriteFile("testdata/patch", roundTrip(t, base, layer), 0o644),
			os.WriteFile("testdata/layer", fmt.Appendf(nil, "%d %x\n", len(layer), sha256.Sum256(layer)), 0o644))
		if err != nil {
			t.Fatal(err)
		}
	}
	var size int
	var want []byte
	_, scanErr := fmt.Sscanf(string(read("layer")), "%d %x", &size, &want)
	layer, err := restore(t.Context(), workspace(), read("base.gz"), read("patch"), size)
	if got := sha256.Sum256(layer); errors.Join(scanErr, err) != nil || !bytes.Equal(got[:], want) {
		t.Errorf("restored %x, want %x: %v", got, want, errors.Join(scanErr, err))
	}
}

func TestMakeRefuses(t *testing.T) {
	t.Parallel()
	r, compress := rand.New(rand.NewPCG(1, 1)), standard(1)
	base := compress(prose(r, 50_000))
	for name, c := range map[string]struct {
		layer []byte
		want  error
	}{
		"unrelated": {compress(noise(r, 50_000)), ErrUnrelated},
		"zeros":     {compress(make([]byte, 4<<20)), ErrUnsupported},
		"cut short": {base[:len(base)/2], ErrUnsupported},
		"long tail": {append(bytes.Clone(base), make([]byte, 200_000)...), ErrUnsupported},
	} {
		if _, err := makePatch(t.Context(), base, c.layer); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestLimits(t *testing.T) {
	t.Parallel()
	tars := versions(10, 300_000)
	base, layer := standard(1)(tars[0]), standard(1)(tars[1])
	patch, dir := roundTrip(t, base, layer), t.TempDir()
	if _, err := restore(t.Context(), limited(dir, 200_000), base, patch, len(layer)); !errors.Is(err, errNoSpace) {
		t.Errorf("with little space, got %v", err)
	}
	if _, err := restore(t.Context(), workspace(), base, patch, len(layer)-1); !errors.Is(err, ErrInvalid) {
		t.Errorf("for another size, got %v", err)
	}
	for steps := 1; steps < 8; steps++ {
		for name, run := range map[string]func(context.Context, Workspace) error{
			"Make": func(ctx context.Context, ws Workspace) error {
				return Make(ctx, ws, io.Discard, section(base), section(layer))
			},
			"Restore": func(ctx context.Context, ws Workspace) error {
				_, err := restore(ctx, ws, base, patch, len(layer))
				return err
			},
		} {
			ctx, cancel := context.WithCancel(t.Context())
			left := make(chan struct{}, steps)
			err := run(ctx, Workspace{Dir: dir, Yield: func() {
				select {
				case left <- struct{}{}:
				default:
					cancel()
				}
			}})
			if cancel(); !errors.Is(err, context.Canceled) {
				t.Errorf("%s, canceled after %d steps: got %v", name, steps, err)
			}
		}
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("%v are left", left)
	}
}

func FuzzMake(f *testing.F) {
	tars := versions(11, 2000)
	f.Add(tars[0], tars[1])
	f.Add(standard(6)(tars[0]), standard(1)(tars[1]))
	f.Add([]byte{}, standard(6)(nil))
	f.Fuzz(func(t *testing.T, base, layer []byte) {
		patch, err := makePatch(t.Context(), base, layer)
		if err == nil {
			wantRestored(t, base, patch, layer)
		} else if !errors.Is(err, ErrUnsupported) && !errors.Is(err, ErrUnrelated) {
			t.Error(err)
		}
	})
}

// FuzzRestore replaces the header of a valid patch, or one part inside of its compression.
func FuzzRestore(f *testing.F) {
	tars := versions(12, 6000)
	base, layer := standard(6)(tars[0]), standard(6)(tars[1])
	valid := roundTrip(f, base, layer)
	h, parts := uncompressedParts(f, base, valid)
	for i, content := range append(parts[:], h.encode()) {
		f.Add(uint8(i), content)
		f.Add(uint8(i), content[:len(content)/2])
		for at := 0; at < len(content); at += 1 + len(content)/4 {
			f.Add(uint8(i), slices.Concat(content[:at], []byte{content[at] + 1}, content[at+1:]))
		}
	}
	f.Fuzz(func(t *testing.T, which uint8, content []byte) {
		patch := slices.Concat(content, valid[len(h.encode()):])
		if part(which) < partCount {
			changed := parts
			changed[which] = content
			patch = withParts(h, changed)
		}
		got, err := restore(t.Context(), workspace(), base, patch, len(layer))
		if len(got) > len(layer) || (err == nil && len(got) < len(layer)) || (err != nil && !errors.Is(err, ErrInvalid)) {
			t.Errorf("got %d bytes for %d, and %v", len(got), len(layer), err)
		}
	})
}

func uncompressedParts(t testing.TB, base, patch []byte) (_ header, contents [partCount][]byte) {
	h, parts, _ := readHeader(section(patch))
	b, err := OpenBase(t.Context(), workspace(), section(base))
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	_ = b.Restore(io.Discard, int64(h.layerSize), section(patch)) // completes the dictionaries
	for p := range partCount {
		var r io.Reader = parts[p]
		if p < firstCodedPart {
			unpacked, _ := decompress(r, b.dictionaries[p])
			r = unpacked.in
		}
		contents[p], _ = io.ReadAll(r)
	}
	layer, err := restore(t.Context(), workspace(), base, withParts(h, contents), h.layerSize)
	if err != nil {
		t.Fatal(err)
	}
	wantRestored(t, base, patch, layer)
	return h, contents
}

// withParts returns a patch whose zstd frames have one raw block each (RFC 8878, section 3.1.1).
func withParts(h header, contents [partCount][]byte) []byte {
	for p := range firstCodedPart {
		block := min(len(contents[p]), 128<<10)<<3 | 1
		frame := []byte{0x28, 0xb5, 0x2f, 0xfd, 0, 7 << 3, byte(block), byte(block >> 8), byte(block >> 16)}
		contents[p] = append(frame, contents[p][:block>>3]...)
	}
	for p, content := range contents {
		h.lengths[p] = len(content)
	}
	return append(h.encode(), slices.Concat(contents[:]...)...)
}
