package healing

import (
	_ "crypto/sha256"
	"testing"
)

// A list that was cut short must not release the rest.
func FuzzParseUnclaimed(f *testing.F) {
	f.Add(withSum("sha256:a\nsha256:b\n"), uint(9))
	f.Add(withSum("sha256:a\n"), uint(0))
	f.Fuzz(func(t *testing.T, text string, cut uint) {
		if _, err := parseUnclaimed(text); err != nil {
			return
		}
		if all, err := parseUnclaimed(text[:cut%uint(len(text))]); err == nil {
			t.Errorf("a part of %q lists %v", text, all)
		}
	})
}
