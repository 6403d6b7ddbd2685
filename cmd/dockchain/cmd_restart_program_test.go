package main

import (
	"testing"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/nodectl"
)

func TestIsOutdated(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		running, own string // the versions of two builds
		want         bool
	}{
		{"v1.0.0", "v1.1.0", true},
		{"v1.1.0", "v1.1.0", false},
		{"v1.2.0", "v1.1.0", false},
		{"v1.1.0", "v1.1.0+dirty", true},
		{"devel", "devel", true},
		{"", "v1.1.0", true},
	} {
		running := nodectl.Program{Version: tt.running, Fingerprint: "a"}
		own := nodectl.Program{Version: tt.own, Fingerprint: "b"}
		if got := isOutdated(running, own); got != tt.want {
			t.Errorf("isOutdated(%v, %v) = %t, want %t", running, own, got, tt.want)
		}
		if isOutdated(own, own) {
			t.Errorf("%v is outdated by itself", own)
		}
	}
}

func TestStartAgainCommand(t *testing.T) {
	t.Parallel()
	s := configSources{keys: newConfigKeys(), home: "/my data"}
	s.Flags = map[string][]string{"home": {"/my data"}, "serve": {"private", "10.0.0.0/8"}}
	s.Env = map[string]string{"DOCKCHAIN_SITE": "my lab", "DOCKCHAIN_PROXY": "http://ann:secret@proxy.example"}
	const want = "dockchain --home '/my data' stop && " +
		"DOCKCHAIN_SITE='my lab' dockchain --home '/my data' run --detach --serve=private --serve=10.0.0.0/8"
	if got := s.startAgainCommand("dockchain"); got != want {
		t.Errorf("startAgainCommand = %q, want %q", got, want)
	}
}
