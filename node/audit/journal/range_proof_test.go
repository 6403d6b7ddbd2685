package journal

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// Any range of entries can be proven, wherever it lies in the tree.
func TestRangeProofs(t *testing.T) {
	t.Parallel()
	j, author, _ := proving(t)
	for _, from := range []int{0, 1, 255, 256, 511, 699} {
		for _, to := range []int{from, 256, 512, 698, 699} {
			if to < from {
				continue
			}
			proof, err := j.ProveStretch(t.Context(), event(from).At, event(to).At, author)
			got, cerr := CheckStretch(proof, nil)
			if err != nil || cerr != nil || !IsStretch(proof) || len(got[0].Entries) != to-from+1 || got[0].Entries[0].ID != event(from).ID || len(got[0].Witnesses) != 1 {
				t.Fatalf("%d to %d: %+v, %v, %v", from, to, got, err, cerr)
			}
		}
	}
}

// An encrypted copy detects torn records, and reveals nothing with a wrong key.
func TestSealedCopy(t *testing.T) {
	t.Parallel()
	j, _, _ := proving(t)
	dir, key := t.TempDir(), bytes.Repeat([]byte{7}, 16)
	c := openCopy(t, dir, j.Number(), Limits{})
	for c.Size() < j.Size() {
		p, err := j.Part(t.Context(), c.Size(), 40<<10)
		if err == nil {
			p, err = p.Seal(func(day uint32) (api.LockedDay, []byte, error) {
				return api.LockedDay{JournalDay: api.JournalDay{Seal: 3, Day: day}, Lock: []byte("lock")}, key, nil
			})
		}
		root, rerr := j.view().root(p.First + uint64(len(p.Entries)))
		if err := errors.Join(err, rerr, c.Add(p, root)); err != nil {
			t.Fatal(err)
		}
	}
	name := filepath.Join(c.Dir(), segmentName(0)+entriesExt)
	b, err := os.ReadFile(name)
	b[len(b)-40] ^= 1
	if err := errors.Join(err, c.Close(), os.WriteFile(name, b, 0o600)); err != nil {
		t.Fatal(err)
	}
	c = openCopy(t, dir, j.Number(), Limits{})
	for want, key := range map[int][]byte{0: make([]byte, 16), 699: key} {
		keys := Keys{}
		for _, d := range c.Locked() {
			keys[d.JournalDay] = key
		}
		c.Unlock(keys)
		if list, err := c.Last(t.Context(), Filter{Since: event(0).At}, 0, 1000); len(list) != want || c.Size() != 699 || err != nil {
			t.Errorf("%d of %d entries are read, want %d: %v", len(list), c.Size(), want, err)
		}
	}
}

// No modified proof yields an entry that the journal lacks.
func FuzzCheckStretch(f *testing.F) {
	j, author, _ := proving(f)
	proof, err := j.ProveStretch(f.Context(), event(696).At, event(698).At, author)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(proof)
	for i := 0; i < len(proof); i += 37 {
		f.Add(slices.Concat(proof[:i], []byte{proof[i] ^ 1}, proof[i+1:]))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		all, _ := CheckStretch(b, nil)
		for _, s := range all {
			for _, e := range s.Entries {
				if want := event(int(e.Number)); e.ID != want.ID || !e.At.Equal(want.At) {
					t.Errorf("entry %d is %+v", e.Number, e)
				}
			}
		}
	})
}
