package main

import (
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/author/keeper"
)

func TestIsSecondNode(t *testing.T) {
	t.Parallel()
	moved := fileConfig{values: map[string]any{"home": "/srv/node"}}
	for name, tt := range map[string]struct {
		g    *global
		want bool
	}{
		"another home":            {&global{home: "/second"}, true},
		"the default home":        {&global{home: "/alice/.local/share/dockchain"}, false},
		"the service":             {&global{home: packagedService().home}, false},
		"home in the user's file": {&global{home: "/srv/node", file: moved}, false},
		"home in a named file":    {&global{home: "/srv/node", file: moved, config: "node.toml"}, true},
	} {
		tt.g.homeSet, tt.g.service, tt.g.env = true, packagedService(), lookupIn(map[string]string{"HOME": "/alice"})
		if got := tt.g.isSecondNode(); got != tt.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestPullAddress(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{
		"127.0.0.1:5000": "localhost:5000",
		"0.0.0.0:5001":   "localhost:5001",
		"[::]:5000":      "localhost:5000",
		"192.0.2.7:5000": "192.0.2.7:5000",
	} {
		if got := pullAddress(address); got != want {
			t.Errorf("%s: got %s, want %s", address, got, want)
		}
	}
}

// A second node must not move the BitTorrent port of a private network, which would then refuse to start.
func TestStartsPrivate(t *testing.T) {
	t.Parallel()
	for invitation, want := range map[string]bool{"": false, "dockchain:acme?member=ci": true} {
		cfg := node.Config{Home: t.TempDir(), CIKey: keeper.CIKey{Invitation: invitation}.Encode()}
		if got := startsPrivate(cfg); got != want {
			t.Errorf("with a key whose invitation is %q: %t, want %t", invitation, got, want)
		}
	}
}
