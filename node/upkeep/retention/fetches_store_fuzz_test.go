package retention

import (
	"encoding/json"
	"testing"
)

// Any stored fetch that decodes can be resumed, and survives a round trip.
func FuzzKept(f *testing.F) {
	f.Add([]byte(`{"id":"A","target":"alice/app:1.0","ref":"alice/app:1.0","state":"running","done":7,"total":9,"started":"2026-12-21T00:00:00Z","order":3}`))
	f.Add([]byte(`{"id":"A","target":"magnet:?xt=urn:btih:1","state":"failed","why":"it is refused","code":"rejected","verdict":{"accepted":false}}`))
	f.Add([]byte(`{"id":"A","target":"a","state":"gone"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		k, err := decodeStoredFetch(b)
		if err != nil {
			return
		}
		if k.ID == "" || k.Target == "" || k.Done < 0 {
			t.Errorf("%q is read as %+v", b, k)
		}
		first, err := json.Marshal(k)
		if err != nil {
			return // a time that cannot be written is none of ours
		}
		again, err := decodeStoredFetch(first)
		if err != nil {
			t.Fatalf("%q is written as %q, which does not read: %v", b, first, err)
		}
		if second, err := json.Marshal(again); err != nil || string(second) != string(first) {
			t.Errorf("%q is written as %q and then as %q (%v)", b, first, second, err)
		}
	})
}
