package node

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

func TestNetworkIsRemembered(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	author := func(network string) string {
		t.Helper()
		n, err := OpenOffline(Config{Home: home, Network: network}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		s, err := n.primary.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if s.Authors != 1 {
			t.Errorf("%d authors, want one", s.Authors)
		}
		return s.Author
	}
	if first, later := author("blue"), author(""); first != later {
		t.Errorf("author %s became %s", first, later)
	}
	_, err := OpenOffline(Config{Home: home, Network: "green"}, slog.New(slog.DiscardHandler))
	if !errors.Is(err, datadir.ErrOtherNetwork) {
		t.Errorf("another network: %v, want ErrOtherNetwork", err)
	}
}

// By default, images are announced to the mainline DHT only if the data directory has the marker and the node is not
// loopback-only.
func TestMainlineByHome(t *testing.T) {
	t.Parallel()
	made := func(network string) Config {
		c := DefaultConfig()
		c.Home = t.TempDir()
		var err error
		if c.Network, err = datadir.Network(c.Home, network); err != nil {
			t.Fatal(err)
		}
		return c
	}
	with := func(c Config, change func(*Config)) Config { change(&c); return c }
	fresh := made("")
	older := with(fresh, func(c *Config) { c.Home = t.TempDir() })
	if err := os.WriteFile(filepath.Join(older.Home, "network"), []byte("public\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if network, err := datadir.Network(older.Home, ""); err != nil || network != "public" {
		t.Fatal(network, err)
	}
	for what, test := range map[string]struct {
		c    Config
		want bool
	}{
		"a new one": {fresh, true}, "public by name": {made("public"), true},
		"another network": {made("blue"), false}, "an older one": {older, false},
		"an older one, asked": {with(older, func(c *Config) { c.MainlineDHT = true }), true},
		"turned off":          {with(fresh, func(c *Config) { c.MainlineByHome = false }), false},
		"peers of loopback":   {with(fresh, func(c *Config) { c.Peer = []string{"/ip4/127.0.0.1/tcp/0"} }), false},
		"clients of loopback": {with(fresh, func(c *Config) { c.BitTorrent = "127.0.0.1:0" }), false},
		"no clients":          {with(fresh, func(c *Config) { c.BitTorrent = "" }), false},
		"loopback":            {with(Loopback(fresh.Home), func(c *Config) { c.Network = "public" }), false},
	} {
		if got := test.c.AnnouncesToMainline(); got != test.want {
			t.Errorf("%s: %v, want %v", what, got, test.want)
		}
	}
}
