package transfers

import "testing"

// Any stored pull record that decodes is safe to use.
func FuzzKeptPulls(f *testing.F) {
	f.Add([]byte(`{"id":7,"name":"quay.io/org/app:1.0","state":"done"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := DecodePull(b); err == nil && r.ID == 0 {
			t.Errorf("%q has no number", b)
		}
	})
}
