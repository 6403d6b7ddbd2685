package scenarios

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// The machine's hosts.toml applies to every kind of registry name, even if it lists the node itself. A name that the
// node does not accept gets a status after which containerd asks the next host.
//
// It runs in real time, because the machine's resolver uses UDP, which is not simulated.
func TestMachineMirrors(t *testing.T) {
	t.Parallel()
	o, machine := fixture.NewOrigin(t), t.TempDir()
	l := testnet.Image{Seed: 641, Layers: []int64{70_000}}.Lay(t)
	o.Push(l, "1")
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Upstream.MachineDir = machine }).Start().Node(0)
	self, dir := "http://"+n.Addresses().Registry, filepath.Join(machine, "certs.d", "_default")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	hosts := fmt.Appendf(nil, "server = %q\n[host.%q]\n", "http://"+o.Host, self)
	if err := os.WriteFile(filepath.Join(dir, "hosts.toml"), hosts, 0o600); err != nil {
		t.Fatal(err)
	}
	dns, err := net.ListenPacket("udp", "127.0.0.1:0") // never answers: behind a mirror, no name needs to resolve
	if err != nil {
		t.Fatal(err)
	}
	defer dns.Close()
	resolvConf := fmt.Appendln(nil, "nameserver", dns.LocalAddr())
	if err := os.WriteFile(filepath.Join(machine, "resolv.conf"), resolvConf, 0o600); err != nil {
		t.Fatal(err)
	}
	for ns, want := range map[string]int{
		"hub.example":     http.StatusOK,
		"hub.example:443": http.StatusOK,
		"hub:5000":        http.StatusOK,
		"localhost":       http.StatusOK,
		"127.0.0.2:5000":  http.StatusOK,
		"[::1]:5000":      http.StatusOK,
		"hub":             http.StatusBadRequest,
		"Hub.example":     http.StatusBadRequest,
	} {
		for _, path := range []string{"manifests/1", "blobs/" + fixture.LargestBlob(l).String()} {
			res, err := http.Get(self + "/v2/org/app/" + path + "?ns=" + url.QueryEscape(ns))
			if err != nil {
				t.Fatal(err)
			}
			_ = res.Body.Close()
			if res.StatusCode != want {
				t.Errorf("%s of %s: %s, want %d", path, ns, res.Status, want)
			}
		}
	}
}
