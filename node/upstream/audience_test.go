package upstream

import (
	"net/netip"
	"testing"
)

// Remote clients cannot use registries that only this machine reaches, except through a configured mirror.
func TestIsFor(t *testing.T) {
	t.Parallel()
	c := New(Config{Instead: map[string]string{"docker.io": "127.0.0.1:6000"}})
	t.Cleanup(func() { _ = c.Close() })
	near := netip.MustParsePrefix("10.9.9.0/24")
	for name, want := range map[string]bool{
		"203.0.113.7/org/app:1": true, "10.9.9.7:5000/org/app:1": true, "docker.io/library/app:1": true,
		"10.9.8.7/org/app:1": false, "127.0.0.1:5000/org/app:1": false, "169.254.1.1/org/app:1": false, "[::1]:5000/org/app:1": false,
	} {
		ref, err := ParseRef(name)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.IsFor(t.Context(), ref, near.Contains); got != want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
