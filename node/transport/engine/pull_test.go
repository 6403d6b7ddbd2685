package engine

import (
	"bytes"
	"testing"
)

// A pull is complete only if the Engine says so.
func FuzzPullResult(f *testing.F) {
	f.Add([]byte(`{"status":"Digest: sha256:ab"}` + "\n" + `{"status":"Status: Image is up to date for app:1"}`))
	f.Add([]byte(`{"stream":"Copying blob"}{"images":["ab"],"id":"ab"}`))
	f.Add([]byte(`{"status":"Extracting"}`))
	f.Add([]byte(`{"errorDetail":{"message":"no space left on device"},"error":"no space left on device"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		said := bytes.ToLower(b)
		ends := bytes.Contains(said, []byte("status: ")) || bytes.Contains(said, []byte("image")) || bytes.Contains(b, []byte(`\u`))
		if err := pullResult(bytes.NewReader(b), func() {}); err == nil && !ends {
			t.Errorf("%q counts as a whole pull", b)
		}
	})
}
