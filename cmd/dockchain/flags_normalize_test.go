package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Values are normalized the same way in flags, the environment and the configuration file.
func TestFlagsAreNormalized(t *testing.T) {
	t.Parallel()
	const id = "12D3KooWGVoz2gua6GDFAkVFz6njFucdfzjvNf7G2YQnpaRSG9Zc"
	_, o, err := resolved(t, map[string]string{
		"DOCKCHAIN_REGISTRY": " LOCALHOST:5000 ", "DOCKCHAIN_MDNS": "off", "DOCKCHAIN_WEB_SEED": "https://a.example/x, https://b.example/y,z/", "DOCKCHAIN_WITNESS_MAX_AGE": "1 day",
		"DOCKCHAIN_REGISTRY_HOST": "http://Hub.example/,hub2.example:5000",
	}, "--api", "http://127.0.0.1:4781/", "--bittorrent", "off", "--relay=No", "--peer", "127.0.0.1:4800", "--bootstrap", "192.0.2.1:1/p2p/"+id+",/dns4/a.example/tcp/2/p2p/"+id,
		"--reach", " Public", "--mainline-bootstrap", "router.example", "--log-level", "Warning", "--storage-quota", "unlimited", "--gc-every", "never", "--keep-seeders", " 3 ")
	if err != nil {
		t.Fatal(err)
	}
	c := o.node
	got := map[string]any{
		"registry": c.Registry, "mdns": c.MDNS, "seeds": c.WebSeeds, "age": c.WitnessMaxAge.Hours(), "hosts": c.RegistryHosts, "api": c.API, "bittorrent": c.BitTorrent, "relay": o.relay,
		"peer": c.Peer, "bootstrap": c.Bootstrap, "reach": c.Reach, "dht": c.MainlineBootstrap, "level": o.logLevel.Level().String(), "quota": c.Storage.Quota, "gc": c.Storage.Every, "seeders": c.Storage.KeepSeeders,
	}
	want := map[string]any{
		"registry": "localhost:5000", "mdns": false, "seeds": []string{"https://a.example/x/", "https://b.example/y,z/"}, "age": 24.0, "hosts": []string{"hub.example", "hub2.example"},
		"api": "127.0.0.1:4781", "bittorrent": "", "relay": false, "peer": []string{"/ip4/127.0.0.1/tcp/4800", "/ip4/127.0.0.1/udp/4800/quic-v1"},
		"bootstrap": []string{"/ip4/192.0.2.1/tcp/1/p2p/" + id, "/dns4/a.example/tcp/2/p2p/" + id}, "reach": "public", "dht": []string{"router.example:6881"},
		"level": "WARN", "quota": int64(0), "gc": c.Storage.Every, "seeders": 3,
	}
	if d := cmp.Diff(want, got); d != "" || c.Storage.Every >= 0 {
		t.Errorf("-want +got\n%s", d)
	}
	for _, args := range [][]string{{"--bootstrap", "192.0.2.1:seed", "HOST:PORT"}, {"--mdns=perhaps", "", "true or false"}, {"--mirror", "localhost", "no port"}, {"--gc-grace", "soon", "use a time"}} {
		if _, _, err := resolved(t, nil, strings.Fields(args[0]+" "+args[1])...); err == nil || !strings.Contains(err.Error(), args[2]) {
			t.Errorf("%q: %v", args, err)
		}
	}
}
