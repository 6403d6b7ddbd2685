//go:build e2e

package network

import (
	"context"
	"encoding/hex"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// A stranger's node gets Alice's releases by her keeper's name, whether or not it reaches the keeper's peer port.
func TestOneName(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	const host = fixture.GuestHost
	for name, port := range map[string]string{"peer": "4747", "https": "4800"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newHostLab(t)
			alice := l.user()
			bob := l.user("--bootstrap", alice.addr())
			layers := []testnet.Blob{{MediaType: "application/vnd.oci.image.layer.v1.tar", Data: fixture.TarLayer(t, 1_500_000, "")}}
			app, bobs := testnet.Image{Seed: 4790, Blobs: layers}.Lay(t), fixture.TinyImage(4791).Lay(t)
			id := alice.publish("app:1", app).Author
			alice.publish("team/tool:1", fixture.TinyImage(4792).Lay(t))
			bobID := bob.publish("app:1", bobs).Author

			place := l.place()
			l.dns.Set(host, place.Addr)
			cert, key, err := l.web.Files(host)
			if err != nil {
				t.Fatal(err)
			}
			l.write("cert.pem", string(cert))
			l.write("key.pem", string(key))
			keeper := l.userAt(place, "--bootstrap", alice.addr())
			for alias, author := range map[string]string{"alice": id, "bob": bobID} {
				keeper.types("dockchain alias add "+alias+" "+author, 0)
				keeper.types("dockchain pin "+alias+"/app:1", 0)
			}
			keeper.types("dockchain pin alice/team/tool:1", 0)
			keeper.Stop()
			testnet.RunWithin(t, keeper.within, l.bin, keeper.Home(), "--reach", "public", "--bootstrap", alice.addr(),
				"--peer", "/ip4/0.0.0.0/tcp/"+port, "--guests", host, "--guests-cert", l.dir+"/cert.pem", "--guests-key", l.dir+"/key.pem",
				"--guests-for", "alice", "--guests-show", "bob/*", "--guests-contact", "abuse@alice.example")
			alice.types("dockchain author claim "+host, 0, host+" names you")
			keeper.awaits("dockchain ledger log alice", "claims the name")
			alice.publish("team/tool:0.9", fixture.TinyImage(4795).Lay(t)) // a backport
			keeper.awaits("dockchain pin alice/team/tool:0.9", "pinned")
			fixture.WantWords(t, "the image's page", l.guestPage(place, "/team/tool"), "docker pull "+host+"/team/tool:1<")
			fixture.WantWords(t, "the front page", l.guestPage(place, "/"), "tool</b>:1<")

			carol := l.user("--find-peers=true", "--relay=false", "--bittorrent", "0.0.0.0:4748")
			// A node without that setting treats the host as a registry, as all did before the claim.
			dave := l.user("--find-peers=false")
			dave.types("dockchain pin "+host+"/alice/app:1", 0)
			dave.awaits("dockchain alias add alice "+host, id)
			dave.types("dockchain unpin "+host+"/alice/app:1", 0)

			pull := func(name string) string {
				return "skopeo --insecure-policy copy -q --preserve-digests --src-tls-verify=false docker://" +
					carol.Addresses.Registry + "/" + host + "/" + name + " oci:" + t.TempDir()
			}
			const confined = "Only " + host + " and neighbours are asked"
			for _, name := range []string{"alice/app:1", "app:1", "team/tool:1"} {
				carol.types(pull(name), 0)
				carol.types("dockchain verify -o json "+host+"/"+name, 0, id, confined)
			}
			carol.types("dockchain pin --follow "+host+"/alice/team/tool:1", 0)
			carol.types("dockchain unpin "+host+"/alice/team/tool:1", 0)
			carol.types(pull("bob/app:1"), 0)
			if out, _ := carol.command("dockchain verify -o json " + host + "/bob/app:1").CombinedOutput(); strings.Contains(string(out), id) {
				t.Errorf("Bob's image has Alice's verdict: %s", out)
			}

			// Eve reaches only Carol. Neither their comparison of logs nor gossip tells her of Alice.
			walled := l.place()
			wall := "table ip wall { chain in { type filter hook input priority 0; ip saddr != { 127.0.0.1, " + carol.place.Addr.String() + " } drop; }; }"
			if out, err := walled.Command("nft", wall).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			eve := l.userAt(walled, "--bootstrap", carol.addr())
			carolID := carol.publish("marker:1", fixture.TinyImage(4793).Lay(t)).Author
			eve.awaits("dockchain search marker", "marker:1")
			alice.publish("late:1", app)
			carol.awaits("dockchain verify -o json "+host+"/late:1", confined)
			carol.publish("marker:2", fixture.TinyImage(4794).Lay(t))
			eve.awaits("dockchain ledger log "+carolID, "marker:2")
			if eve.Process.Log(id) {
				t.Error("Eve has heard of Alice")
			}
			eve.types("dockchain ledger log "+id, 10)
			if got := seededTo(t, walled, carol, app); len(got) > 0 {
				t.Errorf("a BitTorrent client learns that Carol has %v", got)
			}

			carol.types("dockchain fetch "+host+"/app:1", 0)
			if out, _ := carol.command("dockchain verify -o json " + host + "/app:1").CombinedOutput(); strings.Contains(string(out), confined) {
				t.Errorf("she is still confined after a fetch: %s", out)
			}
			if got := seededTo(t, walled, carol, app); len(got) == 0 {
				t.Error("Carol seeds nothing after the fetch")
			}
			page := l.guestPage(place, "/app")
			rule := regexp.MustCompile(`<code>(dockchain trust [^<]*)</code>`).FindAllStringSubmatch(page, -1)
			if len(rule) == 0 {
				t.Fatalf("the guests' page has no rule: %s", page)
			}
			for _, line := range rule {
				carol.types(html.UnescapeString(line[1]), 0)
			}
			carol.types(pull("app:1"), 0)
			carol.awaits(pull("bob/app:1"), "denied")

			alice.types("dockchain revoke me/app:1 --reason 'eats data' --yes", 0)
			carol.awaits(pull("app:1"), "eats data")
			carol.awaits(pull("alice/app:1"), "eats data")
		})
	}
}

// Pulls, pins and follows from before the claim are still found under the name that they were made with.
func TestOneNameBeginsAsRegistry(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	const host = fixture.GuestHost
	l := newHostLab(t)
	place := l.place()
	l.dns.Set(host, place.Addr)
	cert, key, err := l.web.Files(host)
	if err != nil {
		t.Fatal(err)
	}
	l.write("cert.pem", string(cert))
	l.write("key.pem", string(key))
	alice := l.userAt(place, "--reach", "public", "--peer", "/ip4/0.0.0.0/tcp/4747",
		"--guests", host, "--guests-cert", l.dir+"/cert.pem", "--guests-key", l.dir+"/key.pem")
	seed := uint64(4800)
	publish := func(name string, platforms ...string) *testnet.Layout {
		seed++
		img := testnet.Image{Seed: seed, Layers: []int64{100}, Platforms: platforms}.Lay(t)
		alice.publish(name, img)
		return img
	}
	lists := func(u hostUser, command, name string, want bool) {
		t.Helper()
		out, _ := u.command("dockchain " + command + " -o name").CombinedOutput()
		if got := strings.Contains(string(out), name); got != want {
			t.Errorf("%s lists %s: %t, want %t\n%s", command, name, got, want, out)
		}
	}
	bob := l.user("--find-peers=true", "--relay=false", "--follow-every", "1m", "--bootstrap", alice.addr())
	old, pinned := publish("moved:1"), publish("pinned:1")
	publish("followed:latest", "linux/arm64", "linux/s390x")
	bob.types("dockchain alias add alice "+alice.publish("other:1", pinned).Author, 0)
	bob.pull(host+"/moved", "1", old)
	bob.types("dockchain pin "+host+"/pinned:1", 0)
	bob.types("dockchain pin alice/pinned:1", 0)
	bob.types("dockchain pin --follow "+host+"/followed:latest --platform linux/arm64", 0)
	followed := time.Now()
	bob.fetch(alice.publish("moved:1", fixture.TinyImage(4820).Lay(t)).Magnet, fixture.TinyImage(4820).Lay(t), nil)

	// Dave has no peers. An unclaimed host must not make him keep her log, and with it seed what he pulls.
	dave := l.user("--find-peers=true", "--relay=false")
	dave.pull(host+"/pinned", "1", pinned)
	dave.types("dockchain pin "+host+"/pinned:1", 0)
	dave.types("dockchain rm --yes "+host+"/pinned:1", 0, "freed")

	alice.types("dockchain author claim "+host, 0)
	next, fresh := publish("followed:latest", "linux/arm64", "linux/s390x"), publish("fresh:1")
	bob.awaits("dockchain verify -o json "+host+"/pinned:1", `"accepted": true`)
	bob.types("dockchain rm "+host+"/moved:1", 0, host+"/moved:1")
	lists(bob, "images", host+"/moved:1", false)
	lists(bob, "images", "alice/moved:1", true)
	bob.types("dockchain unpin "+host+"/pinned:1", 0)
	lists(bob, "pin ls", "alice/pinned:1", true)

	// The pull that makes the first contact leaves a record of the registry beside the release.
	carol := l.user("--find-peers=true", "--relay=false")
	carol.pull(host+"/fresh", "1", fresh)
	carol.types("dockchain rm "+host+"/fresh:1", 0, "freed")
	lists(carol, "images", "fresh", false)

	time.Sleep(time.Minute - time.Since(followed)) // the shortest interval of a follow
	bob.awaits("dockchain pin ls -o json", next.Root.Digest.String())
	if out, _ := bob.command("dockchain pin ls").CombinedOutput(); !strings.Contains(string(out), "linux/arm64") {
		t.Errorf("the follow has lost its platform:\n%s", out)
	}
}

// seededTo returns the torrents of img and its blobs for which holder answers the handshake of a client at p.
func seededTo(t *testing.T, p *netns.Place, holder hostUser, img *testnet.Layout) (seeded []string) {
	t.Helper()
	torrents := testnet.NewOffer(t, img, "any:1", nil).Map
	all := []string{torrents.Infohash}
	for _, b := range torrents.Blobs {
		all = append(all, b.Infohash)
	}
	_, port, _ := net.SplitHostPort(holder.Addresses.BitTorrent)
	for _, text := range all {
		c, err := p.DialContext(t.Context(), "tcp", net.JoinHostPort(holder.place.Addr.String(), port))
		if err != nil {
			t.Fatal(err)
		}
		infohash, _ := hex.DecodeString(text)
		_ = c.SetDeadline(time.Now().Add(testnet.Patience))
		fmt.Fprintf(c, "\x13BitTorrent protocol%s%s%20s", make([]byte, 8), infohash, "eve")
		if _, err := io.ReadFull(c, make([]byte, 48)); err == nil {
			seeded = append(seeded, text)
		}
		c.Close()
	}
	return seeded
}

// guestPage returns a page of the guests' server at p.
func (l *hostLab) guestPage(p *netns.Place, path string) string {
	l.t.Helper()
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return l.servers.DialContext(ctx, network, p.Addr.String()+":443")
	}
	client := http.Client{Transport: &http.Transport{DialContext: dial, TLSClientConfig: l.web.Trusting(), DisableKeepAlives: true}}
	res, err := client.Get("https://" + fixture.GuestHost + path)
	if err != nil {
		l.t.Fatal(err)
	}
	defer res.Body.Close()
	page, err := io.ReadAll(res.Body)
	if err != nil {
		l.t.Fatal(err)
	}
	return string(page)
}
