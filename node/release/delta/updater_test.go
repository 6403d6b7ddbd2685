package delta

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// answers is a network in which every peer says the same.
type answers struct {
	peers.Network
	say func() ([]byte, error)
}

func (a answers) Request(ctx context.Context, _ peer.ID, _ string, _ []byte) ([]byte, error) {
	b, err := a.say()
	if errors.Is(err, errNoResponse) {
		<-ctx.Done()
	}
	return b, err
}

// errNoResponse makes a request wait until it is cancelled.
var errNoResponse = errors.New("no response")

// layer is a tar of 80 files of random bytes, of which one is another version.
func layer(t testing.TB, changed int) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for i := range 80 {
		data := make([]byte, 40_000+100*i)
		seed := [32]byte{byte(i)}
		if i == changed {
			seed[1] = 1
		}
		_, _ = rand.NewChaCha8(seed).Read(data)
		err := w.WriteHeader(&tar.Header{Name: fmt.Sprintf("usr/lib/%02d", i), Mode: 0o644, Size: int64(len(data)), Typeflag: tar.TypeReg})
		if _, werr := w.Write(data); err != nil || werr != nil {
			t.Fatal(err, werr)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// newTestUpdater has one layer, which was cut.
func newTestUpdater(t *testing.T, here []byte, say func() ([]byte, error)) (*Updater, digest.Digest) {
	t.Helper()
	l := seedtest.OpenLogs(t)
	seeder := seedtest.NewSeeder(t, l)
	x := NewUpdater(filepath.Join(t.TempDir(), "chunks"), UpdaterDeps{
		Store:       l.Store,
		Blobs:       l.Blobs,
		Ledger:      l.Ledger,
		Reputation:  l.Reputation,
		Net:         answers{say: say},
		Inventory:   seeder.Inventory,
		Gates:       seeder.Gates,
		LocalImages: seeder.LocalImages,
	}, authortest.DiscardLogger)
	of := digest.FromBytes(here)
	if err := l.Blobs.Put(t.Context(), of, int64(len(here)), bytes.NewReader(here)); err != nil {
		t.Fatal(err)
	}
	seedtest.AddOrigin(t, l, of, access.Public)
	if _, err := x.ChunkList(t.Context(), of); err != nil && !errors.Is(err, errCompressed) {
		t.Fatal(err)
	}
	return x, of
}

func listOf(t *testing.T, b []byte) []byte {
	t.Helper()
	l, err := chunks.Cut(bytes.NewReader(b))
	if err != nil {
		t.Fatal(err)
	}
	return l.Encode()
}

func wanted(b []byte) WantedLayer {
	return WantedLayer{
		Blob:     image.TorrentBlob{Digest: digest.FromBytes(b), Size: int64(len(b))},
		Repo:     "app",
		Sources:  holders{"one", "two"},
		Download: &fakeDownload{},
	}
}

// differs is how many bytes of the partial download are not those of the layer.
func differs(t *testing.T, x *Updater, b []byte) (n int64) {
	t.Helper()
	got, err := os.ReadFile(x.deps.Blobs.Partial(digest.FromBytes(b)))
	if err != nil || len(got) != len(b) {
		t.Fatalf("the partial download has %d of %d bytes: %v", len(got), len(b), err)
	}
	for i := range b {
		if got[i] != b[i] {
			n++
		}
	}
	return n
}

func TestFill(t *testing.T) {
	t.Parallel()
	next := layer(t, 40)
	x, _ := newTestUpdater(t, layer(t, 10), func() ([]byte, error) { return listOf(t, next), nil })
	n, missing := reusedAndMissing(x.Fill(t.Context(), wanted(next)))
	for _, m := range missing {
		n += m.To - m.From
	}
	if n != int64(len(next)) {
		t.Errorf("%d of %d bytes were copied or are missing", n, len(next))
	}
	for _, m := range missing {
		n -= m.To - m.From
	}
	if lacks := int64(len(next)) - n; lacks > 2*50_000 || differs(t, x, next) > lacks {
		t.Errorf("%d of %d bytes were copied, and %d are others", n, len(next), differs(t, x, next))
	}
	// A download that was cut short keeps what it has, though pieces lack something.
	f, err := os.OpenFile(x.deps.Blobs.Partial(digest.FromBytes(next)), os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	came := missing[0]
	_, err = f.WriteAt(next[came.From:came.To], came.From)
	_, lost := f.WriteAt(make([]byte, 1000), 2<<20)
	if err := errors.Join(err, lost, f.Close()); err != nil {
		t.Fatal(err)
	}
	again, left := reusedAndMissing(x.Fill(t.Context(), wanted(next)))
	if again == 0 || again > chunks.MaxChunk || !slices.Equal(left, missing[1:]) {
		t.Errorf("%d bytes were copied again, and %v are missing, of %v before", again, left, missing)
	}
}

// A layer that was damaged after chunking supplies only its intact chunks, and is then read again.
func TestFillFromDamaged(t *testing.T) {
	t.Parallel()
	next := layer(t, 40)
	x, old := newTestUpdater(t, layer(t, 10), func() ([]byte, error) { return listOf(t, next), nil })
	if err := os.Chmod(x.deps.Blobs.Path(old), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(x.deps.Blobs.Path(old), os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt(make([]byte, 100), 1<<20); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(f.Truncate(3<<20), f.Close()); err != nil {
		t.Fatal(err)
	}
	// Its length is another one, so that it is cut again: nothing of it is believed.
	n, _ := reusedAndMissing(x.Fill(t.Context(), wanted(next)))
	if n < 2<<20 || differs(t, x, next) > int64(len(next))-n {
		t.Errorf("%d of %d bytes were copied, and %d are others", n, len(next), differs(t, x, next))
	}
}

// Fill copies only the intact chunks of a layer whose bytes changed after chunking.
func TestFillFromChanged(t *testing.T) {
	t.Parallel()
	next := layer(t, 40)
	x, old := newTestUpdater(t, layer(t, 10), func() ([]byte, error) { return listOf(t, next), nil })
	b := layer(t, 10)
	copy(b[1<<20:], make([]byte, 100))
	if err := errors.Join(os.Remove(x.deps.Blobs.Path(old)), os.WriteFile(x.deps.Blobs.Path(old), b, 0o600)); err != nil {
		t.Fatal(err)
	}
	n, _ := reusedAndMissing(x.Fill(t.Context(), wanted(next)))
	if lacks := int64(len(next)) - n; lacks > 4*50_000 || differs(t, x, next) > lacks {
		t.Errorf("%d of %d bytes were copied, and %d are others", n, len(next), differs(t, x, next))
	}
	if x.lists.get(old) != nil {
		t.Error("the list of the damaged layer is kept")
	}
}

// A wrong chunk list never makes Fill copy bytes that do not match their hash.
func TestWrongLists(t *testing.T) {
	t.Parallel()
	next := layer(t, 40)
	right := listOf(t, next)
	for name, say := range map[string]func() ([]byte, error){
		"none":             func() ([]byte, error) { return nil, errRefused },
		"cut short":        func() ([]byte, error) { return right[:len(right)-1], nil },
		"too long":         func() ([]byte, error) { return append(bytes.Clone(right), right[1:]...), nil },
		"endless":          func() ([]byte, error) { return bytes.Repeat([]byte{1}, chunks.MaxList+1), nil },
		"of another layer": func() ([]byte, error) { return listOf(t, make([]byte, len(next))), nil },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x, _ := newTestUpdater(t, layer(t, 10), say)
			if n, _ := reusedAndMissing(x.Fill(t.Context(), wanted(next))); n != 0 {
				t.Errorf("%d bytes were copied", n)
			}
			if _, err := os.Stat(x.deps.Blobs.Partial(digest.FromBytes(next))); err == nil {
				t.Error("there is a partial download")
			}
		})
	}
}

// If a holder does not respond, the chunk list is requested from the next one.
func TestSilentHolder(t *testing.T) {
	t.Parallel()
	next := layer(t, 40)
	first := make(chan struct{}, 1)
	first <- struct{}{}
	x, _ := newTestUpdater(t, layer(t, 10), func() ([]byte, error) {
		select {
		case <-first:
			return nil, errNoResponse
		default:
			return listOf(t, next), nil
		}
	})
	if n, _ := reusedAndMissing(x.Fill(t.Context(), wanted(next))); n == 0 {
		t.Error("nothing was copied")
	}
}

// Compressed layers have no chunk list, and none is requested if all local layers are compressed.
func TestCompressedLayers(t *testing.T) {
	t.Parallel()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := w.Write(layer(t, 1))
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	x, _ := newTestUpdater(t, b.Bytes(), func() ([]byte, error) {
		t.Error("somebody is asked")
		return nil, errors.New("nothing")
	})
	if n, _ := reusedAndMissing(x.Fill(t.Context(), wanted(layer(t, 2)))); n != 0 {
		t.Errorf("%d bytes were copied", n)
	}
}

// The delta update is skipped if a neighbour sends faster than the local disk copies.
func TestQuickNeighbour(t *testing.T) {
	t.Parallel()
	next := layer(t, 40)
	x, _ := newTestUpdater(t, layer(t, 10), func() ([]byte, error) { return listOf(t, next), nil })
	x.RecordRate(map[string]int64{peer.ID("two").String(): 1 << 30}, time.Second)
	if n, _ := reusedAndMissing(x.Fill(t.Context(), wanted(next))); n != 0 {
		t.Errorf("%d bytes were copied", n)
	}
	x.RecordRate(map[string]int64{peer.ID("two").String(): 1 << 30}, time.Minute)
	if n, _ := reusedAndMissing(x.Fill(t.Context(), wanted(next))); n == 0 {
		t.Error("nothing was copied, and the neighbour is slow now")
	}
}

// The least recently used chunk lists are evicted first.
func TestChunkListEviction(t *testing.T) {
	t.Parallel()
	s := chunkListStore{dir: filepath.Join(t.TempDir(), "chunks"), maxBytes: 250}
	one, two, three := digest.FromString("1"), digest.FromString("2"), digest.FromString("3")
	for i, d := range []digest.Digest{one, two} {
		if err := s.put(d, make([]byte, 100)); err != nil {
			t.Fatal(err)
		}
		at := time.Now().Add(time.Duration(i-10) * time.Minute)
		if err := os.Chtimes(s.path(d), at, at); err != nil {
			t.Fatal(err)
		}
	}
	s.get(one)
	if err := s.put(three, make([]byte, 100)); err != nil {
		t.Fatal(err)
	}
	if s.get(one) == nil || s.get(two) != nil || s.get(three) == nil || len(s.layers()) != 2 {
		t.Errorf("there are %v", s.layers())
	}
}

// If a request for a chunk list times out, the list is computed in the background for the next request.
func TestListIsMadeLater(t *testing.T) {
	t.Parallel()
	x, _ := newTestUpdater(t, layer(t, 10), nil)
	next := layer(t, 11)
	d := digest.FromBytes(next)
	if err := x.deps.Blobs.Put(t.Context(), d, int64(len(next)), bytes.NewReader(next)); err != nil {
		t.Fatal(err)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := x.ChunkList(gone, d); err == nil {
		t.Fatal("the list is made for nobody")
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { x.Run(ctx); close(ended) }()
	for x.lists.get(d) == nil {
		time.Sleep(time.Millisecond)
	}
	stop()
	<-ended
}

// A publish that was never signed leaves chunk lists behind.
func TestFillSkipsPrivateLayer(t *testing.T) {
	t.Parallel()
	next := layer(t, 40)
	x, _ := newTestUpdater(t, []byte("public"), func() ([]byte, error) { return listOf(t, next), nil })
	data := layer(t, 10)
	private := digest.FromBytes(data)
	err := x.deps.Blobs.Put(t.Context(), private, int64(len(data)), bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	_, err = x.ChunkList(t.Context(), private)
	if err != nil {
		t.Fatal(err)
	}
	if n, _ := reusedAndMissing(x.Fill(t.Context(), wanted(next))); n > 0 {
		t.Errorf("copied %d private bytes", n)
	}
}

func reusedAndMissing(f Filled) (int64, []chunks.Run) { return f.Reused, f.Missing }
