package mounts

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/early/snapshotter"
)

func FuzzDecodeState(f *testing.F) {
	d := digest.FromString("")
	record := fmt.Sprintf(`{"id":%q,"digest":%q,"size":512}`, d.Encoded(), d)
	f.Add("["+record+"]", `{"a":null}`+"\n{")
	f.Add("[]", `{"..":`+record+"}\n")
	f.Add(`[null,{"id":".."}]`, "")
	f.Fuzz(func(t *testing.T, state, changes string) {
		all, _ := decodeState([]byte(state), []byte(changes))
		for id := range all {
			if len(id) != 64 || slices.Contains([]byte(id), '/') {
				t.Errorf("%q would become a path", id)
			}
		}
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newCompleteLayer() *layer {
	var tar snapshotter.Tar
	tar.DiffID, tar.Size = digest.FromString(""), 512
	return completeLayer(tar)
}

// Every saved change survives crashes.
func TestStateFile(t *testing.T) {
	t.Parallel()
	dir, random, want := t.TempDir(), rand.New(rand.NewPCG(1, 2)), map[string]*layer{}
	f, _, _, err := openState(dir)
	must(t, err)
	check := func(got map[string]*layer, err error) {
		t.Helper()
		if err != nil || !maps.EqualFunc(got, want, func(a, b *layer) bool { return a.Loop == b.Loop }) {
			t.Fatalf("got %v, %v; want %v", got, err, want)
		}
	}
	complete := []*layer{newCompleteLayer(), newCompleteLayer(), newCompleteLayer()}
	planned := newCompleteLayer()
	planned.Namespaces = nil
	for step := range 200 {
		switch l := complete[random.IntN(len(complete))]; random.IntN(10) {
		case 0:
			_ = appendLine(journalPath(dir), []byte(`{"torn`)) // there may be no journal
			f, _, _, err = openState(dir)
			must(t, err)
			must(t, f.saveComplete(nil))
		case 1, 2:
			delete(want, planned.ID)
			must(t, f.savePlanned(nil))
		case 3, 4:
			want[planned.ID], planned.Loop = planned, step
			must(t, f.savePlanned([]*layer{planned}))
		case 5, 6:
			delete(want, l.ID)
			must(t, f.saveComplete(map[string]*layer{l.ID: nil}))
		default:
			want[l.ID], l.Loop = l, step
			must(t, f.saveComplete(map[string]*layer{l.ID: l}))
		}
		check(loadState(dir))
	}
	must(t, f.saveComplete(nil))
	l := newCompleteLayer()
	must(t, f.saveComplete(map[string]*layer{l.ID: l}))
	must(t, os.WriteFile(statePath(dir), []byte("[]"), 0o600)) // the journal continues another state.json
	clear(want)
	check(loadState(dir))
}

func TestStateFileIsRarelyRewritten(t *testing.T) {
	t.Parallel()
	f, _, _, err := openState(t.TempDir())
	must(t, err)
	var written, size int64
	for range 400 {
		l := newCompleteLayer()
		must(t, f.saveComplete(map[string]*layer{l.ID: l}))
		info, err := os.Stat(statePath(f.dir))
		must(t, err)
		if info.Size() != size {
			written, size = written+info.Size(), info.Size()
		}
	}
	if size < minJournalSize || written > 3*size {
		t.Errorf("%d bytes were written for a list of %d", written, size)
	}
}

func TestSlotOfSavedLayerIsNotReused(t *testing.T) {
	t.Parallel()
	f, _, _, err := openState(t.TempDir())
	must(t, err)
	base := newCompleteLayer()
	f.assignSlot(base)
	must(t, f.saveComplete(map[string]*layer{base.ID: base}))
	f, _, _, err = openState(f.dir)
	must(t, err)
	for previous := 0; previous <= f.lastSlot; { // until it has wrapped around
		previous = f.lastSlot
		l := newCompleteLayer()
		f.assignSlot(l)
		if l.Slot == 0 || l.Slot == base.Slot || l.Slot == previous {
			t.Fatalf("got slot %d after %d; the base has %d", l.Slot, previous, base.Slot)
		}
	}
}
