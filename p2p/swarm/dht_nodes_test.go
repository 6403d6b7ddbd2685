package swarm

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Saved DHT nodes work without the bootstrap router, but are ignored if the configured routers change.
func TestMainlineIsRemembered(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	router := tn.node("router", onMainline("127.0.0.1:9"))
	addr := router.dht.server.Addr().String()
	file := filepath.Join(t.TempDir(), "nodes")
	if err := os.WriteFile(file, nil, 0o600); err != nil { // as a full disk leaves it
		t.Fatal(err)
	}
	asking := func(by string) func(*Config) {
		return func(c *Config) {
			c.DHTListen, c.AskDHT, c.DHTNodes, c.DHTBootstrap = "127.0.0.1:0", true, file, []string{by}
		}
	}
	first := tn.node("first", asking(addr))
	key := [20]byte{1}
	await(t, "an answer", func() bool { return first.AskMainline(t.Context(), key, 4747, func(netip.AddrPort) {}) == nil })
	if err := first.mainline.bootstrap.save(first.mainline.server); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(file)
	if want := "by " + addr + "\n" + addr + "\n"; err != nil || string(b) != want {
		t.Fatalf("remembered %q, %v; want %q", b, err, want)
	}
	if err := os.WriteFile(file, []byte("by 127.0.0.1:9\n"+addr+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if other := newMainlineBootstrap(file, []string{"127.0.0.1:10"}); len(other.nodes) != 0 {
		t.Errorf("%v are of another DHT", other.nodes)
	}
	second := tn.node("second", asking("127.0.0.1:9"))
	var heard []netip.AddrPort
	await(t, "the first node's address", func() bool { // the router answers an announcement before it stores it
		if err := second.AskMainline(t.Context(), key, 0, func(a netip.AddrPort) { heard = append(heard, a) }); err != nil {
			t.Fatal(err)
		}
		return slices.Contains(heard, netip.MustParseAddrPort("127.0.0.1:4747"))
	})
	if second.dht != nil || len(second.announceQueues()) != 0 {
		t.Error("images are announced where nobody asked for it")
	}
}

func FuzzParseNodes(f *testing.F) {
	for _, s := range []string{"", "by", "by\n198.51.100.7:6881\n[2001:db8::7]:51413\n", "by\nx\n0.0.0.0:1\n1.2.3.4:0\n\x00", "by a\n1.2.3.4:5\n"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		nodes := parseNodes([]byte(s), "by")
		if len(nodes) > maxSavedNodes || len(nodes) > 0 && !strings.HasPrefix(s, "by\n") {
			t.Errorf("%d nodes of %q", len(nodes), s)
		}
		for _, n := range nodes {
			if n.Port() == 0 || !n.Addr().IsValid() {
				t.Errorf("%s of %q", n, s)
			}
		}
	})
}
