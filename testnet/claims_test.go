package main_test

import (
	"errors"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	wellKnown = "/.well-known/dockchain"
	aDay      = 24 * time.Hour
)

// claimLab is alice, bob and carol, for whom one server plays all hosts. bob's clock can be set ahead.
type claimLab struct {
	t                 *testing.T
	net               *testnet.Net
	web               *netns.Web
	alice, bob, carol *testnet.Node
	ahead             atomic.Int64
	quiet             atomic.Bool // bob checks nothing that nobody waits for, from his next start
}

func newClaimLab(t *testing.T) *claimLab {
	t.Helper()
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &claimLab{t: t}
	if l.web, err = netns.NewWeb(listener); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.web.Close() })
	hosts := &http.Transport{DialContext: l.web.Dial, TLSClientConfig: l.web.Trusting()}
	t.Cleanup(hosts.CloseIdleConnections)
	l.net = testnet.New(t, 3).Configure(func(i int, cfg *node.Config) {
		cfg.Names = node.NamesConfig{Check: true, Pause: time.Hour, Roots: l.web.Roots(), Dial: l.web.Dial}
		cfg.Upstream.Transport = hosts
		if i == 1 {
			cfg.Now = func() time.Time { return time.Now().Add(time.Duration(l.ahead.Load())) }
		}
		if i == 1 && !l.quiet.Load() {
			cfg.Names.Pause = 10 * time.Millisecond
		}
	}).Start().Connect().AwaitPeers(2)
	l.alice, l.bob, l.carol = l.net.Node(0), l.net.Node(1), l.net.Node(2)
	return l
}

func apiOf(n *testnet.Node) *api.Client { return api.NewLocalClient(n.Handler()) }

// claims has a node's author claim a name, and bob hear of it.
func (l *claimLab) claims(n *testnet.Node, name string) api.Claimed {
	l.t.Helper()
	c, err := apiOf(n).Claim(l.t.Context(), api.ClaimRequest{Name: name})
	if err != nil {
		l.t.Fatal(err)
	}
	l.heard(c.Appended)
	return c
}

func (l *claimLab) heard(s api.Said) {
	l.t.Helper()
	testnet.Await(l.t, "bob to hear of an entry", func() bool {
		return l.bob.Exchange().Index.Applied()[ledger.AuthorID(s.Author)] > s.Entry
	})
}

// proves puts up the file of a domain, and claims it.
func (l *claimLab) proves(n *testnet.Node, domain string) {
	l.t.Helper()
	l.web.Put(domain+wellKnown, author(l.t, n))
	if c := l.claims(n, domain); !c.Claim.Holds {
		l.t.Fatalf("the claim is %+v", c.Claim)
	}
}

func (l *claimLab) checks(result string) float64 {
	l.t.Helper()
	n, err := testnet.Metric(l.t.Context(), node.SocketPath(l.bob.Home()), `dockchain_names_checked_total{result="`+result+`"}`)
	if err != nil {
		l.t.Fatal(err)
	}
	return n
}

// later sets bob's clock ahead, and waits for a check with a result.
func (l *claimLab) later(d time.Duration, result string) {
	l.t.Helper()
	before := l.checks(result)
	l.ahead.Add(int64(d))
	testnet.Await(l.t, "a check with the result "+result, func() bool { return l.checks(result) > before })
}

// prints wants a name for the image that a word finds.
func (l *claimLab) prints(word, want string) api.Found {
	l.t.Helper()
	var found []api.Found
	testnet.Await(l.t, "bob to find "+word, func() bool { found = l.bob.Search(word); return len(found) > 0 })
	if found[0].Ref != want {
		l.t.Fatalf("bob finds %s, want %s", found[0].Ref, want)
	}
	return found[0]
}

func (l *claimLab) fetch(target string) (api.Fetched, error) {
	return apiOf(l.bob).Fetch(l.t.Context(), api.FetchRequest{Target: target, Timeout: testnet.Patience}, nil)
}

func (l *claimLab) fetches(target, digest string) {
	l.t.Helper()
	if got, err := l.fetch(target); err != nil || got.Digest != digest {
		l.t.Fatalf("%s is %s, %v; want %s", target, got.Digest, err, digest)
	}
}

func (l *claimLab) refuses(target, words string) {
	l.t.Helper()
	if _, err := l.fetch(target); err == nil || !strings.Contains(err.Error(), words) {
		l.t.Fatalf("fetching %s: %v; want %q", target, err, words)
	}
}

// says runs a command at bob's node.
func (l *claimLab) says(command string, words ...string) string {
	l.t.Helper()
	out, _ := exec.CommandContext(l.t.Context(), builtProgram(l.t), append(strings.Fields(command), "--home", l.bob.Home())...).CombinedOutput()
	wantWords(l.t, command, string(out), words...)
	return string(out)
}

func wantWords(t *testing.T, command, out string, words ...string) {
	t.Helper()
	for _, w := range words {
		if !strings.Contains(strings.Join(strings.Fields(out), " "), w) {
			t.Errorf("%s does not say %q:\n%s", command, w, out)
		}
	}
}

// A domain names images from its first check on, for as long as both sides say so.
func TestDomainNamesImages(t *testing.T) {
	l := newClaimLab(t)
	pub := l.alice.Publish("app:1", tinyImage(4501))
	l.quiet.Store(true)
	l.bob.Restart().Connect(l.alice)
	l.proves(l.alice, "alice.example")
	asked := len(l.web.Asked(""))
	l.prints("app", pub.Author+"/app:1")
	l.says("show alice.example/app:1", "another registry")
	l.says("verify "+pub.Author+"/app:1", "accepted")
	if got := l.web.Asked("")[asked:]; len(got) > 0 {
		t.Errorf("looking at an image asks %q", got)
	}

	l.quiet.Store(false)
	l.bob.Restart().Connect(l.alice)
	testnet.Await(t, "the first check", func() bool { l.ahead.Store(int64(time.Hour + time.Second)); return l.checks("named") > 0 })
	if f := l.prints("app", "alice.example/app:1"); f.Author != pub.Author || f.Signer != "stranger" {
		t.Errorf("bob finds %+v", f)
	}
	names := "alice.example names this author (checked " + time.Now().Add(time.Hour).UTC().Format("2006-")
	l.says("show Alice.Example/app:1", names)
	l.says("verify alice.example/app:1", names, pub.Author, "nobody")
	l.says("author show alice.example", names, pub.Author)
	l.says("pin --follow alice.example/app", "alice.example/app")
	l.fetches("alice.example/app:1", pub.Digest)

	l.web.Handle("alice.example"+wellKnown, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	l.later(29*aDay, "away")
	l.bob.Restart().Connect(l.alice)
	if f := l.prints("app", "alice.example/app:1"); time.Until(f.Names[0].Checked) > aDay {
		t.Errorf("the last check was on %s", f.Names[0].Checked)
	}
	l.later(2*aDay, "away")
	l.prints("app", pub.Author+"/app:1")
	l.refuses("alice.example/app:1", "cannot read https://alice.example"+wellKnown)

	l.web.Put("alice.example"+wellKnown, pub.Author)
	l.later(8*aDay, "named")
	l.prints("app", "alice.example/app:1")
	l.web.Handle("alice.example"+wellKnown, nil)
	l.later(8*aDay, "nobody")
	l.prints("app", pub.Author+"/app:1")
	l.refuses("alice.example/app:1", "answers 404")

	l.web.Put("alice.example"+wellKnown, pub.Author)
	l.later(8*aDay, "named")
	ended, err := apiOf(l.alice).EndClaim(t.Context(), api.ClaimRequest{Name: "alice.example"})
	if err != nil {
		t.Fatal(err)
	}
	l.heard(ended)
	l.prints("app", pub.Author+"/app:1")
	l.says("pin ls", "follows "+pub.Author+"/app")
}

// Docker pulls by a domain that the node has not checked yet. A rule that was written for it before holds.
func TestDockerPullsByDomain(t *testing.T) {
	docker := newDocker(t)
	l := newClaimLab(t)
	l.quiet.Store(true)
	l.bob.Restart().Connect(l.alice)
	repo := "alice.example/" + unique()
	pub := l.alice.Publish(strings.TrimPrefix(repo, "alice.example/")+":1", testnet.Image{Blobs: []testnet.Blob{{MediaType: "application/vnd.oci.image.layer.v1.tar", Data: tarLayer(t, 4502, "")}}})
	l.says("trust add carol " + author(t, l.carol))
	l.says("trust require 1 alice.example/*", "alice.example/*")
	l.proves(l.alice, "alice.example")
	name := local(t, l.bob.Addresses().Registry) + "/" + repo + ":1"
	if out, err := docker.try("pull", name); err == nil || !strings.Contains(out, "carol") {
		t.Fatalf("docker pull: %v\n%s", err, out)
	}
	l.says("trust add alice.example", pub.Author)
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", name).Run() })
	wantWords(t, "docker pull", docker.must("pull", name), pub.Digest)
	if out := l.says("status"); strings.Contains(out, "has not answered") {
		t.Errorf("status says\n%s", out)
	}
}

// The next owner of a domain gets neither the name nor the trust, until the user says so.
func TestThreatSoldDomain(t *testing.T) {
	l := newClaimLab(t)
	old, next := l.alice.Publish("app:1", tinyImage(4503)), l.carol.Publish("app:1", tinyImage(4504))
	l.proves(l.alice, "alice.example")
	l.fetches("alice.example/app:1", old.Digest)
	l.proves(l.carol, "alice.example")
	l.later(8*aDay, "changed")
	l.bob.Restart().Connect(l.carol)
	l.refuses("alice.example/app:1", "changed hands")
	if found := l.bob.Search("app"); slices.ContainsFunc(found, func(f api.Found) bool { return len(f.Names) > 0 || !strings.HasPrefix(f.Ref, f.Author) }) {
		t.Errorf("bob finds %+v", found)
	}
	l.says("status", "alice.example now names another author, so it means nobody")
	l.says("doctor", old.Author, next.Author, "dockchain alias add alice.example")
	l.says("trust add alice.example", "changed hands")
	l.says("alias add alice.example", next.Author)
	l.fetches("alice.example/app:1", next.Digest)

	l.says("trust add alice.example", next.Author)
	l.web.Put("alice.example"+wellKnown, old.Author)
	l.later(8*aDay, "changed")
	l.fetches("alice.example/app:1", next.Digest)
	l.says("status", "here it still means the earlier one")
	l.says("alias add alice.example", "in dockchain trust")
	l.says("alias add alice.example " + next.Author)
	if out := l.says("status"); strings.Contains(out, "another author") {
		t.Errorf("after the decision, status says\n%s", out)
	}
}

// A stranger claims a famous domain, one that looks like a friend's, and one with a registry.
func TestThreatBorrowedName(t *testing.T) {
	l := newClaimLab(t)
	pub := l.carol.Publish("app:1", tinyImage(4505))
	l.proves(l.alice, "alice.example")
	if c := l.claims(l.carol, "alice.example"); c.Claim.Holds || !strings.Contains(c.Claim.Problem, "somebody else") {
		t.Errorf("the claim is %+v", c.Claim)
	}
	l.says("trust add alice.example", author(t, l.alice))
	l.claims(l.carol, "famous.example")
	l.later(time.Hour, "nobody")
	if f := l.prints("app", pub.Author+"/app:1"); len(f.Names) > 0 {
		t.Errorf("the stranger is %+v", f.Names)
	}
	if _, err := l.fetch("famous.example/app:1"); err == nil {
		t.Error("the famous domain names the stranger's image")
	}

	l.web.Put("registry.example/v2/", "{}")
	for _, domain := range []string{"a1ice.example", "registry.example", "\u0430lice.example"} {
		l.proves(l.carol, strings.Replace(domain, "\u0430lice", "xn--lice-43d", 1))
		l.later(time.Hour, "named")
		if domain == "registry.example" {
			l.prints("app", pub.Author+"/app:1")
		}
	}
	l.says("search app", "xn--lice-43d.example/app:1", "a1ice.example looks like alice.example")
	l.says("show \u0430lice.example/app:1", "registry.example names this author", "it looks like alice.example")
	l.says("alias add registry.example", "images of the registry")
	if _, err := l.fetch("registry.example/app:1"); !errors.Is(err, api.ErrNotFound) || !slices.Contains(l.web.Asked("registry.example"), "GET /v2/app/manifests/1") {
		t.Errorf("fetching from the registry: %v; it was asked %q", err, l.web.Asked("registry.example"))
	}
}

// A claim is an entry like others: proposed, voided, and kept by a backup with what was checked.
func TestClaimIsAnEntry(t *testing.T) {
	l := newClaimLab(t)
	ctx, alice := t.Context(), apiOf(l.alice)
	pub := l.alice.Publish("app:1", tinyImage(4506))
	l.web.Put("alice.example"+wellKnown, pub.Author)
	proposed, err := alice.Claim(ctx, api.ClaimRequest{Name: "alice.example", Way: api.Way{Propose: true}})
	if all, _ := alice.Claims(ctx); err != nil || len(all) > 0 {
		t.Fatalf("after a proposal alice claims %+v, %v", all, err)
	}
	said, err := alice.AppendProposal(ctx, proposed.Proposal)
	if err != nil {
		t.Fatal(err)
	}
	l.heard(said)
	l.later(time.Hour, "named")

	dir := t.TempDir()
	restored := client{t: t, path: builtProgram(t), env: []string{"DOCKCHAIN_HOME=" + testnet.Home(t), "DOCKCHAIN_PASSPHRASE=correct horse battery staple"}}
	restored.must("backup", dir+"/backup", "--home", l.bob.Home())
	restored.must("restore", dir+"/backup")
	wantWords(t, "search in restored data", restored.must("search", "app"), "alice.example/app:1")

	if _, err := alice.RecoverKeys(ctx, api.RecoverRequest{VoidFrom: &said.Entry}); err != nil {
		t.Fatal(err)
	}
	testnet.Await(t, "the claim to be void", func() bool { return l.bob.Search("app")[0].Ref == pub.Author+"/app:1" })
	if again := l.claims(l.alice, "alice.example"); again.Existed {
		t.Errorf("the claim is %+v", again)
	}
	if _, err := alice.RetireAuthor(ctx); err != nil {
		t.Fatal(err)
	}
	l.prints("app", "alice.example/app:1")
	if _, err := alice.Claim(ctx, api.ClaimRequest{Name: "other.example"}); !errors.Is(err, ledger.ErrRetired) {
		t.Errorf("a retired author claims: %v", err)
	}
}
