package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

func TestLacksNode(t *testing.T) {
	t.Parallel()
	unit := filepath.Join(t.TempDir(), "dockchain.service")
	if err := os.WriteFile(unit, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	stopped := fmt.Errorf("%w: no socket", api.ErrNotRunning)
	for name, c := range map[string]struct {
		g     global
		err   error
		lacks bool
	}{
		"none":                       {global{}, stopped, true},
		"beside a stopped service":   {global{service: systemService{unit: unit}}, stopped, false},
		"another, which is named":    {global{service: systemService{unit: unit}, homeSet: true}, stopped, true},
		"the service runs":           {global{}, causeError{errUserNodeStopped, stopped}, false},
		"the user's, and not root's": {global{}, causeError{errRootNode, stopped}, false},
		"it runs":                    {global{}, api.ErrBroken, false},
	} {
		if got := c.g.lacksNode(c.err); got != c.lacks {
			t.Errorf("%s: %t, want %t", name, got, c.lacks)
		}
	}
}

func TestWithFreePorts(t *testing.T) {
	t.Parallel()
	cfg := withFreePorts(node.Config{
		Peer:       []string{"/ip4/0.0.0.0/tcp/4747", "/ip6/::/udp/4747/quic-v1"},
		BitTorrent: "0.0.0.0:4748",
	})
	if want := []string{"/ip4/0.0.0.0/tcp/0", "/ip6/::/udp/0/quic-v1"}; !slices.Equal(cfg.Peer, want) || cfg.BitTorrent != "0.0.0.0:0" {
		t.Errorf("%q and %s", cfg.Peer, cfg.BitTorrent)
	}
	if cfg := withFreePorts(node.Config{}); cfg.BitTorrent != "" {
		t.Errorf("a listener that is off is on: %s", cfg.BitTorrent)
	}
}
