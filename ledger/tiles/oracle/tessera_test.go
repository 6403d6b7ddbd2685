package oracle

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/transparency-dev/tessera"
	"github.com/transparency-dev/tessera/storage/posix"
	xnote "golang.org/x/mod/sumdb/note"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/ledger/tiles/tilestest"
)

// tesseraLog is a log that tessera's POSIX driver keeps in a directory.
type tesseraLog struct {
	dir         string
	key         note.Key
	leaves      [][]byte
	checkpoints [][]byte // that it published
}

// grownByTessera appends until the log has each of the sizes, and waits for a checkpoint.
func grownByTessera(t *testing.T, sizes ...int) *tesseraLog {
	t.Helper()
	private, public, err := xnote.GenerateKey(rand.Reader, "example.com/tessera")
	if err != nil {
		t.Fatal(err)
	}
	signer, err := xnote.NewSigner(private)
	if err != nil {
		t.Fatal(err)
	}
	l := &tesseraLog{dir: t.TempDir()}
	if l.key, err = note.ParseKey(public); err != nil {
		t.Fatal(err)
	}
	driver, err := posix.New(t.Context(), posix.Config{Path: l.dir})
	if err != nil {
		t.Fatal(err)
	}
	opts := tessera.NewAppendOptions().WithCheckpointSigner(signer).WithBatching(256, 10*time.Millisecond).
		WithCheckpointInterval(100 * time.Millisecond).WithGarbageCollectionInterval(0) // which would take old partial tiles
	appender, shutdown, reader, err := tessera.NewAppender(t.Context(), driver, opts)
	if err != nil {
		t.Fatal(err)
	}
	published := tessera.NewPublicationAwaiter(t.Context(), reader.ReadCheckpoint, 10*time.Millisecond)
	for _, size := range sizes {
		var added []tessera.IndexFuture
		for i := len(l.leaves); i < size; i++ {
			l.leaves = append(l.leaves, fmt.Appendf(nil, "entry %d", i))
			added = append(added, appender.Add(t.Context(), tessera.NewEntry(l.leaves[i])))
		}
		var checkpoint []byte
		for _, future := range added {
			if _, checkpoint, err = published.Await(t.Context(), future); err != nil {
				t.Fatal(err)
			}
		}
		l.checkpoints = append(l.checkpoints, checkpoint)
	}
	if err := shutdown(context.WithoutCancel(t.Context())); err != nil {
		t.Fatal(err)
	}
	return l
}

// TestOursReadsTessera reads a log of tessera at every size that it published, and proves
// that each was the beginning of the newest.
func TestOursReadsTessera(t *testing.T) {
	t.Parallel()
	sizes := []int{1, 2, 3, 7, 15, 255, 256, 257, 600}
	l := grownByTessera(t, sizes...)
	f := tilestest.Dir{FS: os.DirFS(l.dir)}
	newest, err := tiles.Open(t.Context(), f, tilestest.ByKeys(l.key))
	if err != nil {
		t.Fatal(err)
	}
	newer, _ := newest.Checkpoint()
	for i, signed := range l.checkpoints {
		r, err := tiles.OpenAt(f, signed, tilestest.ByKeys(l.key))
		if err != nil {
			t.Fatal(err)
		}
		older, _ := r.Checkpoint()
		if older.Size != uint64(sizes[i]) {
			t.Errorf("%d entries, want %d", older.Size, sizes[i])
		}
		n := uint64(0)
		if err := r.Entries(t.Context(), 0, older.Size, func(i uint64, leaf []byte) error {
			if n++; !bytes.Equal(leaf, l.leaves[i]) {
				t.Errorf("entry %d is %q, want %q", i, leaf, l.leaves[i])
			}
			return nil
		}); err != nil || n != older.Size {
			t.Errorf("%d entries of %d: %v", n, older.Size, err)
		}
		for _, index := range []uint64{0, older.Size / 2, older.Size - 1} {
			p, err := r.Prove(t.Context(), index)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := p.Verify(l.leaves[index], tilestest.ByKeys(l.key)); err != nil {
				t.Errorf("proof of %d of %d: %v", index, older.Size, err)
			}
		}
		growth, err := newest.ProveConsistency(t.Context(), older.Size)
		if err != nil {
			t.Fatal(err)
		}
		if err := ledger.CheckConsistency(growth, older, newer); err != nil {
			t.Errorf("from %d: %v", older.Size, err)
		}
	}
}
