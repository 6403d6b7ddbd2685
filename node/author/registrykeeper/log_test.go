package registrykeeper

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// An author has a log, and the blobs that she has pushed.
type author struct {
	t      testing.TB
	ledger *ledger.Ledger
	id     ledger.AuthorID
	size   uint64
	blobs  map[digest.Digest][]byte
	reads  int
}

func newAuthor(t testing.TB) *author {
	l := ledger.New(ledger.NewMem(), "public")
	return &author{t: t, ledger: l, id: ledgertest.Author(t, l, ledgertest.Key(1)), size: 1, blobs: map[digest.Digest][]byte{}}
}

func (a *author) leaves(from, to uint64) ([][]byte, error) { return a.ledger.Leaves(a.id, from, to) }

// push grows the log to size entries, and stores its image.
func (a *author) push(size uint64, extras []byte, present []api.KeptBlob) (api.KeptImage, []api.KeptBlob) {
	a.t.Helper()
	var head *ledger.Proved
	for ; a.size < size; a.size++ {
		head = ledgertest.Append(a.t, a.ledger, a.id, ledgertest.Key(1), "app", fmt.Sprint(a.size), int(a.size))
	}
	img, full, err := LogImage(LogContent{Head: head, Leaves: a.leaves, Extras: extras}, present)
	if err != nil {
		a.t.Fatal(err)
	}
	for _, b := range img.Blobs {
		a.blobs[b.Digest] = b.Data
	}
	return img, full
}

func (a *author) get(_ context.Context, d image.Descriptor) ([]byte, error) {
	a.reads++
	if b, ok := a.blobs[d.Digest]; ok {
		return b, nil
	}
	return nil, api.ErrNotFound
}

func entriesFrom(ctx context.Context, log *Log, from uint64) (all [][]byte, _ error) {
	err := log.Entries(ctx, from, func(leaf []byte) error {
		all = append(all, leaf)
		return nil
	})
	return all, err
}

// At each size, the author uploads and a reader downloads only the layers that have changed.
func TestLogGrows(t *testing.T) {
	t.Parallel()
	a := newAuthor(t)
	var full []api.KeptBlob
	before := uint64(0)
	for i, size := range []uint64{2, 255, 256, 257, 258, 512, 600} {
		var extras []byte
		if i%2 == 1 {
			extras = []byte(`{"notices":[]}`)
		}
		var img api.KeptImage
		img, full = a.push(size, extras, full)
		changed := int((size-1)/entriesPerLayer-before/entriesPerLayer) + 1
		if want := changed + i%2 + 2; len(img.Blobs) != want {
			t.Errorf("%d entries: the author uploads %d blobs, want %d", size, len(img.Blobs), want)
		}

		a.reads = 0
		log, err := openLog(t.Context(), img.Manifest, a.get)
		if err != nil || log.Author != a.id {
			t.Fatalf("%d entries: got %+v, %v", size, log, err)
		}
		got, err := entriesFrom(t.Context(), log, before)
		want, _ := a.leaves(before, size)
		if err != nil || !cmp.Equal(got, want) || a.reads != changed+1 {
			t.Errorf("%d entries: got %d of %d new ones in %d reads, %v", size, len(got), len(want), a.reads, err)
		}
		if got, err := log.Extras(t.Context()); err != nil || string(got) != string(extras) {
			t.Errorf("%d entries: the extras are %q, %v", size, got, err)
		}
		before = size
	}
}

func TestUnsignedHeadEndsReading(t *testing.T) {
	t.Parallel()
	a := newAuthor(t)
	a.push(3, nil, nil)
	forged, err := a.ledger.Prove(t.Context(), a.id, 2)
	if err != nil {
		t.Fatal(err)
	}
	forged.Checkpoint[len(forged.Checkpoint)-10] ^= 1
	img, _, err := LogImage(LogContent{Head: forged, Leaves: a.leaves}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range img.Blobs {
		a.blobs[b.Digest] = b.Data
	}
	if _, err := openLog(t.Context(), img.Manifest, a.get); !errors.Is(err, api.ErrMalformed) || a.reads != 1 {
		t.Errorf("got %v after %d reads, want a refusal after the head", err, a.reads)
	}
}

// Hosted registries refuse empty layers, more than 200 blobs, and a history that does not match the layers.
func TestReleaseImagesFitRegistries(t *testing.T) {
	t.Parallel()
	blobs := []api.KeptBlob{BlobOf(nil)}
	for i := range 600 {
		blobs = append(blobs, BlobOf(fmt.Append(nil, i%300)))
	}
	root := digest.SHA512.FromString("image")
	var tags []string
	kept := map[digest.Digest]int{}
	for _, img := range ReleaseImages(root, blobs) {
		var m ocispec.Manifest
		var config ocispec.Image
		if err := errors.Join(json.Unmarshal(img.Manifest, &m), json.Unmarshal(img.Blobs[len(img.Blobs)-1].Data, &config)); err != nil {
			t.Fatal(err)
		}
		if len(m.Layers) >= 200 || len(config.History) != len(m.Layers) || len(config.RootFS.DiffIDs) != len(m.Layers) {
			t.Errorf("%s has %d layers, and %d history items", img.Tag, len(m.Layers), len(config.History))
		}
		tags = append(tags, img.Tag)
		for _, l := range m.Layers {
			if kept[l.Digest]++; l.Size == 0 || kept[l.Digest] > 1 {
				t.Errorf("%s is empty, or listed twice", l.Digest)
			}
		}
	}
	first := "r-" + root.Encoded()[:64]
	if diff := cmp.Diff([]string{first, first + "-2", first + "-3"}, tags); diff != "" || len(kept) != 300 {
		t.Errorf("%d blobs are kept; tags (-want +got):\n%s", len(kept), diff)
	}
}

// A registry chooses the manifest, and the bytes of all layers but the head.
func FuzzOpenLog(f *testing.F) {
	a := newAuthor(f)
	img, _ := a.push(3, nil, nil)
	head := img.Blobs[1]
	f.Add(img.Manifest, img.Blobs[0].Data, head.Data)
	f.Add([]byte(`{"layers":[]}`), []byte{}, []byte("null"))
	f.Fuzz(func(t *testing.T, manifest, entries, lastLayer []byte) {
		log, err := openLog(t.Context(), manifest, func(_ context.Context, d image.Descriptor) ([]byte, error) {
			if d.Size > maxLogBytes {
				t.Errorf("asks for %d bytes", d.Size)
			}
			if d.Digest == head.Digest {
				return lastLayer, nil
			}
			return entries, nil
		})
		if err != nil {
			return
		}
		if got, err := entriesFrom(t.Context(), log, 0); log.Author != a.id || (err == nil && len(got) != 3) {
			t.Errorf("got %d entries of %s", len(got), log.Author)
		}
	})
}
