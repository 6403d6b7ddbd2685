//go:build e2e

package network

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// runMember starts the founder of acme, or a node that she invited.
func (l *roadLab) runMember(p *netns.Place, args ...string) *roadNode {
	l.t.Helper()
	home := testnet.Home(l.t)
	args = append([]string{"--bittorrent="}, args...)
	if l.founder == nil {
		fixture.CreateNetwork(l.t, home)
	} else {
		args = append(args, "--invitation", l.invitation(fmt.Sprint("m", l.invited())))
	}
	n := &roadNode{testnet.RunWithin(l.t, p.Within(), l.bin, home, args...), p, l, 0}
	if l.founder == nil {
		l.founder = n
	}
	fixture.AwaitMembership(l.t, n.Client, "member", "")
	return n
}

func (l *roadLab) invited() int {
	l.t.Helper()
	all, err := l.founder.Members(l.t.Context(), "acme")
	if err != nil {
		l.t.Fatal(err)
	}
	return len(all)
}

// invitation is a file with a new one.
func (l *roadLab) invitation(name string) string {
	l.t.Helper()
	got, err := l.founder.Invite(l.t.Context(), "acme", api.InviteRequest{Name: name})
	file := filepath.Join(l.t.TempDir(), "invitation")
	if err == nil {
		err = os.WriteFile(file, []byte(got.Invitation), 0o600)
	}
	if err != nil {
		l.t.Fatal(err)
	}
	return file
}

// Every transport works between the members of a private network.
func TestTransportsOfMembers(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(*testing.T){
		"TCP": TestTransportsTCP, "QUIC": TestTransportsQUIC, "punched": TestTransportsPunched, "punched QUIC": TestTransportsPunchedQUIC, "relay": TestTransportsRelay,
		"unaided": TestTransportsUnaided, "delay and loss": TestTransportsDelayAndLoss, "cut": TestTransportsCut, "partition": TestTransportsPartition,
	} {
		t.Run(name, test)
	}
}

// openPorts are the listeners of a place, as "tcp 4747".
func openPorts(t *testing.T, p *netns.Place) (all []string) {
	t.Helper()
	out, err := p.Command("ss", "-Hlntuw").Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(out)) {
		f := strings.Fields(line)
		port := f[4][strings.LastIndex(f[4], ":")+1:]
		if f[0] != "udp" || len(port) < 5 { // else the kernel chose it, for QUIC calls back to who asks whether it can be reached
			all = append(all, f[0]+" "+port)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// received counts the bytes that have come to a place, from its local network too.
func received(t *testing.T, p *netns.Place) (total int) {
	t.Helper()
	out, err := p.Command("cat", "/proc/net/dev").Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(out)) {
		var n int
		if name, numbers, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) != "lo" {
			if _, err := fmt.Sscan(numbers, &n); err != nil {
				t.Fatal(err)
			}
		}
		total += n
	}
	return total
}

func askFrom(t *testing.T, p *netns.Place, url string) (status int, body string) {
	t.Helper()
	c := &http.Client{Transport: &http.Transport{DialContext: p.DialContext, DisableKeepAlives: true}, Timeout: testnet.Patience}
	res, err := c.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return res.StatusCode, string(b)
}

// wantIgnorant wants none of some words in the files of a node, or in its log.
func wantIgnorant(t *testing.T, n *roadNode, skip string, words ...string) {
	t.Helper()
	n.Stop()
	err := filepath.WalkDir(n.Home(), func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || skip != "" && strings.Contains(path, skip) {
			return err
		}
		b, err := os.ReadFile(path)
		for _, word := range words {
			if bytes.Contains(b, []byte(word)) || strings.Contains(path, word) {
				t.Errorf("%s has %s", path, word)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, word := range words {
		if skip == "" && n.Log(word) {
			t.Errorf("the log of %s has %s", n.Home(), word)
		}
	}
}

func largeLayer(l *testnet.Layout) (hex string) {
	for d, size := range l.Blobs {
		if size > 100_000 {
			hex = d.Encoded()
		}
	}
	return hex
}

// A stranger knows the network's name, the addresses and a link; a removed member also knows the secret. Neither gets
// anything, through any listener.
func TestThreatStrangerAtPrivateDoors(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	place, err := lab.Public(netns.Link{})
	if err != nil {
		t.Fatal(err)
	}
	lab.private = true
	alice := lab.run(place, "--reach=public", "--mdns", "--registry=127.0.0.1:5000", "--api=127.0.0.1:4780", "--serve=0.0.0.0/0", "--serve-public", "--metrics=0.0.0.0:4781")
	bob, carol := lab.public(netns.Link{}), lab.public(netns.Link{})
	if _, err := alice.RemoveMember(t.Context(), "acme", api.RemoveMemberRequest{Name: "m2"}); err != nil {
		t.Fatal(err)
	}
	fixture.AwaitMembership(t, carol.Client, "refused or removed", "m2 was removed")
	fixture.AwaitMember(t, bob.Client, "m2", "removed")
	lab.private = false
	stranger := lab.public(netns.Link{}, "--network", "acme", "--bootstrap", alice.addr(), "--bootstrap", bob.addr())
	image := testnet.Image{Seed: 4620, Layers: []int64{1 << 20}}.Lay(t)
	pub := alice.publish("crown-jewels:1", image)
	bob.fetch(pub.Magnet, image, nil)
	host, infohash := place.Addr.String(), strings.TrimPrefix(pub.Magnet[:strings.Index(pub.Magnet, "&")], "magnet:?xt=urn:btih:")

	peers := func(road string) func() {
		return func() {
			for _, n := range []*roadNode{stranger, carol} {
				// Over QUIC a stranger believes itself connected, until its time for the proof is over.
				_ = n.Connect(t.Context(), "/ip4/"+host+road+"/p2p/"+alice.id())
				if all, err := alice.Peers(t.Context()); err != nil || slices.ContainsFunc(all, func(p api.PeerStatus) bool { return p.ID == n.id() && p.Connected }) {
					t.Errorf("by %s, alice's peers are %+v: %v", road, all, err)
				}
			}
		}
	}
	closed := func(from *netns.Place, base string, paths ...string) func() {
		return func() {
			for _, path := range paths {
				if status, body := askFrom(t, from, base+path); status < 400 {
					t.Errorf("%s%s gives %d: %.200s", base, path, status, body)
				}
			}
		}
	}
	var names []string
	for _, repo := range []string{"me/crown-jewels", "alice/crown-jewels", "acme/alice/crown-jewels", pub.Author + "/crown-jewels"} {
		names = append(names, "/v2/"+repo+"/manifests/1", "/v2/"+repo+"/tags/list", "/v2/"+repo+"/blobs/sha256:"+largeLayer(image))
	}
	names = append(names, "/v2/_catalog", "/v1/search?q=crown")
	doors := map[string]func(){
		"tcp 4747": peers("/tcp/4747"),
		"udp 4747": peers("/udp/4747/quic-v1"),
		"udp 5353": func() {}, // it answers only for a name that comes of the secret; see TestPrivateBesidePublic
		"tcp 5000": closed(stranger.place, "http://"+host+":5000", names...),
		"tcp 5005": closed(stranger.place, "http://"+host+":5005", "/v2/me/crown-jewels/manifests/1?ns=localhost:5000", "/v2/_catalog"),
		"tcp 4780": closed(place, "http://127.0.0.1:4780", "/webseed/"+infohash+"/index.json", "/ledger/acme/"+pub.Author+"/checkpoint", "/witness/add-checkpoint", "/api/v1/networks"),
		"tcp 4781": func() {
			if _, body := askFrom(t, stranger.place, "http://"+host+":4781/metrics"); strings.Contains(body, "crown") || strings.Contains(body, "acme") ||
				strings.Contains(body, "dockchain_strangers_refused_total 0") || !strings.Contains(body, "dockchain_strangers_refused_total") {
				t.Errorf("the metrics are\n%s", body)
			}
		},
	}
	open := openPorts(t, place)
	for _, listener := range open {
		if try, known := doors[listener]; known {
			try()
		} else {
			t.Errorf("a private node listens on %s, which this test does not try", listener)
		}
	}
	if len(open) != len(doors) {
		t.Errorf("the listeners are %v", open)
	}
	if status, _ := askFrom(t, place, "http://127.0.0.1:4780/webseed/"+infohash+"/index.json"); status != http.StatusUnauthorized {
		t.Errorf("the web seed answers %d, and should want the token", status)
	}

	_, err = stranger.Fetch(t.Context(), api.FetchRequest{Target: pub.Magnet}, nil)
	fixture.WantRefusal(t, "a stranger fetches the link", err, api.ErrNoNetwork, "private network acme")
	before := place.Sent() + bob.place.Sent()
	bare := "magnet:?xt=urn:btih:" + infohash + "&x.dc=" + alice.addr() + "&x.dc=" + bob.addr()
	for _, n := range []*roadNode{stranger, carol} {
		if _, err := n.Fetch(t.Context(), api.FetchRequest{Target: bare, Timeout: 2 * time.Second}, nil); err == nil {
			t.Error("the image was fetched")
		}
	}
	if sent := place.Sent() + bob.place.Sent() - before; sent > 600_000 {
		t.Errorf("the members sent %d bytes meanwhile", sent)
	}
	wantIgnorant(t, stranger, "", "crown-jewels", pub.Author, largeLayer(image))
	wantIgnorant(t, carol, "", "crown-jewels", largeLayer(image))
	line, err := os.ReadFile(filepath.Join(bob.Home(), "invitation"))
	if err != nil {
		t.Fatal(err)
	}
	_, secrets, _ := strings.Cut(string(line), "&secret=")
	secret, key, _ := strings.Cut(secrets, "&key=")
	if wantIgnorant(t, bob, "invitation", secret, key[:40]); bob.Log(secret) || bob.Log(key[:40]) || alice.Log(secret) {
		t.Error("a log has a secret")
	}
}

// Members on one LAN discover each other. Neither their nodes' public network nor a non-member on the LAN learns
// anything about the private network.
func TestPrivateBesidePublic(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	alice := lab.home(netns.Cone, "--mdns")
	next := func() *roadNode {
		place, err := alice.place.Neighbour()
		if err != nil {
			t.Fatal(err)
		}
		return lab.run(place, "--reach=private", "--mdns")
	}
	bob, neighbour := next(), next()
	fixture.AddNetwork(t, alice.Client, api.NetworkRequest{Name: "acme", Member: "alice"})
	invited, err := alice.Invite(t.Context(), "acme", api.InviteRequest{Name: "bob", At: []string{"/ip4/127.0.0.1/tcp/1"}})
	if err != nil {
		t.Fatal(err)
	}
	fixture.AddNetwork(t, bob.Client, api.NetworkRequest{Invitation: invited.Invitation})
	fixture.AwaitMembership(t, bob.Client, "member", "")
	neighbour.awaitRoad(alice, "tcp", false)
	neighbour.awaitRoad(bob, "tcp", false)
	if got, want := openPorts(t, alice.place), "udp 4750"; !slices.Contains(got, want) {
		t.Errorf("the listeners are %v, without %s", got, want)
	}

	before := received(t, neighbour.place)
	image := testnet.Image{Seed: 4621, Layers: []int64{8 << 20}}.Lay(t)
	pub, err := fixture.TryPublish(t, alice.In("acme"), "me/crown-jewels:1", image)
	if err == nil {
		_, err = bob.In("acme").Fetch(t.Context(), api.FetchRequest{Target: "acme/alice/crown-jewels:1"}, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"manifests/" + pub.Digest, "blobs/sha256:" + largeLayer(image)} {
		if status, _ := askFrom(t, neighbour.place, "http://"+neighbour.Addresses.Registry+"/v2/127.0.0.1:1/any/"+path); status < 400 {
			t.Errorf("the neighbour got %s", path)
		}
	}
	if got, ofBob := received(t, neighbour.place)-before, received(t, bob.place); got > 500_000 || ofBob < 8<<20 {
		t.Errorf("the neighbour received %d bytes meanwhile, and bob %d", got, ofBob)
	}
	wantIgnorant(t, neighbour, "", "crown-jewels", pub.Author)
	wantIgnorant(t, bob, datadir.SecondaryHome(bob.Home(), "acme"), "crown-jewels", pub.Author, largeLayer(image))
}
