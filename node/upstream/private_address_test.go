package upstream

import "testing"

func TestHasInnerName(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{
		"docker.io/library/debian:12": false, "quay.io/org/app": false, "8.8.8.8:5000/app": false, "debian": false, "org/app:1": false,
		"localhost:5000/app": true, "registry:5000/team/app": true, "192.168.1.5:5000/app": true, "[fd00::1]:5000/app": true, "[::1]/app": true,
		"registry.lan/app": true, "REGISTRY.Corp/app": true, "hub.home.arpa/app": true, "printer.local/app": true,
	} {
		if got := HasInnerName(name); got != want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
