//go:build e2e

package browser_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// Every peer has an address, but only members of a site see each other's host names.
func TestPeerHostNames(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("the secret of this test's site"), 0o600); err != nil {
		t.Fatal(err)
	}
	nodes := testnet.New(t, 3).Configure(func(i int, cfg *node.Config) {
		cfg.Site.Machine = fmt.Sprint("machine-", i)
		if i < 2 {
			cfg.Site.Name, cfg.Site.SecretFile, cfg.Site.Off = "office", secret, false
		}
	}).Start().Connect().AwaitPeers(2)
	member, stranger := nodes.Node(0), nodes.Node(2)
	testnet.Await(t, "the members to meet", func() bool {
		return member.Primary().Site.Status().Members == 1 &&
			nodes.Node(1).Primary().Site.Status().Members == 1
	})
	const twoAddresses = `document.querySelector("tbody").innerText.match(/127\.0\.0\.1:\d+/g).length === 2`
	chromium := browser(t, desk)
	b := open(t, chromium, desk, link(t, member))
	b.press("Peers")
	b.holds("two addresses", twoAddresses)
	b.says("machine-1 127.0.0.1:")
	b.saysOnce("machine-")
	b.checkAppearance("site peers")

	b = open(t, chromium, desk, link(t, stranger))
	b.press("Peers")
	b.holds("two addresses", twoAddresses)
	if text := b.text(); strings.Contains(text, "machine-") {
		t.Errorf("a stranger sees a host name:\n%s", text)
	}
}

// Peers are labelled with IPv6 and relay addresses, and with members' names. The test fakes the API responses.
func TestPeerLabels(t *testing.T) {
	b := openImages(t, browser(t, phone), phone, link(t, testnet.New(t, 1).Start().Node(0)))
	b.says("No images or peers yet")
	has[bool](b, `(() => {
		const {fetch} = window, relay = "/ip4/192.0.2.9/tcp/4001/p2p/relay/p2p-circuit";
		const peers = [
			[relay, "/ip4/192.0.2.1/tcp/1"], ["/ip6/2001:db8:1111:2222:3333:4444:5555:6666/udp/2/quic-v1"],
			["/ip6zone/eth0/ip6/fe80::1/tcp/3"], [relay], undefined,
		].map((addrs, i) => ({id: "12D3KooWpeer" + i, addrs, connected: true, road: "tcp", latency_ms: i + 1}));
		const fakes = {
			peers: {peers},
			status: {addresses: {peer: []}, private: {name: "acme", state: "member", member: "me"}},
			members: {members: [{name: "ci", nodes: [peers[0].id], state: "member", may: "read", online: 1}]},
		};
		window.fetch = async (url, options) => {
			const fake = fakes[url.split("/").pop()];
			return fake ? Response.json(fake) : fetch(url, options);
		};
		return true;
	})()`)
	b.press("Peers")
	b.says("ci 192.0.2.1")
	want := []string{
		"ci 192.0.2.1:1", "[2001:db8:1111:2222:3333:4444:5555:6666]:2", "[fe80::1]:3", "via 192.0.2.9:4001", "",
	}
	got := has[[]string](b, `[...document.querySelector("tbody").rows].map(r => r.cells[0].innerText.split("\n")[0])`)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("labels (-want +got):\n%s", diff)
	}
	b.checkAppearance("peer labels")
}
