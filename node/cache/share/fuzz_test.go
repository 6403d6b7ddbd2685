package share

import (
	"strings"
	"testing"
)

func FuzzDecodeShareRecord(f *testing.F) {
	f.Add([]byte(`{"now":{"infohash":"` + strings.Repeat("a", 40) + `","root":"sha256:` + strings.Repeat("b", 64) + `"}}`))
	f.Add([]byte(`{"now":{"infohash":"` + strings.Repeat("a", 40) + `","root":"sha256:../peer.key"}}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := decodeShareRecord(b)
		if err == nil && got.Current.Root.Validate() != nil {
			t.Errorf("decodeShareRecord(%q) has the root %q, want a valid digest", b, got.Current.Root)
		}
	})
}
