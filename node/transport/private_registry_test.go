package transport

import "testing"

// Only registries at private addresses may fall back to plain HTTP.
func TestIsPrivateRegistry(t *testing.T) {
	t.Parallel()
	for host, want := range map[string]bool{
		"10.0.0.5:5000": true, "192.168.1.2": true,
		"registry.example:5000": false, "93.184.216.34": false, "index.docker.io": false, "[fd00::1]:5000": false,
	} {
		if got := isPrivateRegistry(host); got != want {
			t.Errorf("%s: %t", host, got)
		}
	}
}
