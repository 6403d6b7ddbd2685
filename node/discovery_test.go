package node

import "testing"

func TestDiscoveryEnabled(t *testing.T) {
	t.Parallel()
	onLoopback, off, onlyDials := DefaultConfig(), DefaultConfig(), DefaultConfig()
	onLoopback.Peer = []string{"/ip4/127.0.0.1/tcp/0", "/ip6/::1/tcp/0"}
	off.FindPeers = false
	onlyDials.Peer = nil
	playground := Loopback(t.TempDir())
	playground.FindPeers = true
	for name, test := range map[string]struct {
		cfg  Config
		want bool
	}{
		"default": {DefaultConfig(), true}, "which only dials": {onlyDials, true},
		"on loopback": {onLoopback, false}, "turned off": {off, false},
		"playground": {Loopback(t.TempDir()), false}, "playground that wants to": {playground, false},
	} {
		if got := test.cfg.FindsPeers(); got != test.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
