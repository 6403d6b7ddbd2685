package tiles_test

import (
	"bytes"
	"flag"
	"io/fs"
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/ledger/tiles/tilestest"
)

var update = flag.Bool("update", false, "write the golden files anew")

// The export of a 258-entry log and a proof match testdata/golden, and read back correctly. After an intended change,
// run
//
//	go test ./ledger/tiles -run Golden -update
func TestGolden(t *testing.T) {
	t.Parallel()
	const golden, size, proven = "testdata/golden", 258, 256
	l, dir := newPlainLog(t, "golden", size), t.TempDir()
	if *update {
		if err := os.RemoveAll(golden); err != nil {
			t.Fatal(err)
		}
		dir = golden
	}
	if err := tiles.Export(t.Context(), l.log(), dir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+"/proof.txt", mustProve(t, l, proven).Encode(), 0o644); err != nil {
		t.Fatal(err)
	}
	got, want := filesIn(t, dir), filesIn(t, golden)
	if names := slices.Sorted(maps.Keys(want)); !slices.Equal(slices.Sorted(maps.Keys(got)), names) {
		t.Errorf("files %q, want %q", slices.Sorted(maps.Keys(got)), names)
	}
	for name, b := range want {
		if !bytes.Equal(got[name], b) {
			t.Errorf("%s: got\n%.300q\nwant\n%.300q", name, got[name], b)
		}
	}
	r, err := tiles.Open(t.Context(), tilestest.Dir{FS: os.DirFS(golden)}, l.verify())
	if err != nil {
		t.Fatal(err)
	}
	readsAll(t, r, l.leaves)
	p, err := tiles.ParseProof(want["proof.txt"])
	if err != nil {
		t.Fatal(err)
	}
	if c, err := p.Verify(l.leaves[proven], l.verify()); err != nil || c.Size != size {
		t.Errorf("the proof: %+v, %v", c, err)
	}
}

func filesIn(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	out := map[string][]byte{}
	tree := os.DirFS(dir)
	err := fs.WalkDir(tree, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		out[path], err = fs.ReadFile(tree, path)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}
