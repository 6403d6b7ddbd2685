package preheat

import (
	"testing"
	"unicode/utf8"
)

func FuzzDecodeResponse(f *testing.F) {
	f.Add([]byte(`{"state":"done","done":1,"total":1,"seconds":0.5}`))
	f.Add([]byte(`{"state":"failed","why":"\u001b[2Jno space"}`))
	f.Add([]byte(`{"state":"running","done":-1}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := decodeResponse(b)
		if err != nil {
			return
		}
		if got.Done < 0 || len(got.Why) > maxText || !utf8.ValidString(got.Why) {
			t.Errorf("decodeResponse(%q) = %+v, want no negative size and a short, valid text", b, got)
		}
	})
}
