//go:build e2e

package network

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

func TestPublishWithoutServer(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	tut := newTutorial(t, "publish-without-a-server.md")
	place, err := tut.Public(netns.Link{})
	if err != nil {
		t.Fatal(err)
	}
	tut.serveSite("ghcr.io", place, newFaultyRegistry(t))
	var homes [2]*netns.Place
	for i := range homes {
		if homes[i], err = tut.Home(netns.Symmetric, netns.Link{}); err != nil {
			t.Fatal(err)
		}
	}
	alice, bob := tut.addMachineAt("Alice", homes[0]), tut.addMachineAt("Bob", homes[1])
	alice.env, bob.env = append(alice.env, "DOCKCHAIN_CHECK_NAMES=true"), append(bob.env, "DOCKCHAIN_CHECK_NAMES=true")
	alice.run(`echo '# The teapot' > README.md && printf 'FROM scratch\nCOPY README.md /\n' > Dockerfile && docker build -t app:1 .`)
	tut.placeholders = []string{"docker login", "docker login -u alice -p secret"}

	tut.step("1. Claim a namespace")
	link := magnetPattern.FindString(tut.step("2. Publish"))
	tut.placeholders = []string{"magnet:?…", link}
	wantOutput(t, tut.step("3. Fetch"), "The teapot")
	tut.step("4. Revoke")
	tut.step("Stop using the registry")
}

// Readers send requests to a registry only if the author has made it her keeper, and their number is bounded.
func TestRegistryKeeperRequests(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newKeeperLab(t)
	const head = "HEAD /v2/alice/dockchain/manifests/log"
	isForLog := func(request string) bool { return strings.HasSuffix(request, "/manifests/log") }

	plain := l.user()
	bob := l.user("--bootstrap", plain.addr())
	plain.types("dockchain author claim "+keeperHost+"/plain", 0)
	tiny := fixture.TinyImage(16901).Lay(t)
	released := plain.publish("app:1", tiny)
	bob.fetch(released.Magnet, tiny, nil)
	bob.types("dockchain verify "+released.Author+"/app:1", 0)
	if asked := l.registry.takeRequests(); slices.ContainsFunc(asked, isForLog) {
		t.Errorf("an author without a keeper causes %q", asked)
	}

	l.alice.types("dockchain config set keeper docker://"+keeperNamespace, 0)
	app := testnet.Image{Seed: 16902, Layers: []int64{100, 1 << 20}}.Lay(t)
	link := l.alice.publishKept(app, "1")
	unchecked := l.user("--check-names=false")
	l.registry.takeRequests()
	unchecked.types("dockchain fetch --timeout 1s '"+link+"'", 10)
	if asked := l.registry.takeRequests(); len(asked) > 0 {
		t.Errorf("a node that checks no names asks %q", asked)
	}

	carol := l.user()
	if got := carol.fetch(link, app, nil); got.BytesFromPeers != 0 || got.BytesFromRegistry < 1<<20 {
		t.Errorf("%d bytes count as from peers, and %d as from the registry", got.BytesFromPeers, got.BytesFromRegistry)
	}
	const torrentMap, logLayers = 1, 2
	if asked := l.registry.takeRequests(); len(asked) > 6+len(app.Blobs)+torrentMap+logLayers {
		t.Errorf("the first fetch takes %d requests: %q", len(asked), asked)
	}
	carol.types("dockchain verify -o wide "+l.id+"/app:1", 0, keeperNamespace+" had no revocation as of")
	if asked := l.registry.takeRequests(); !slices.Equal(asked, []string{head}) {
		t.Errorf("an unchanged log costs %q, want %q", asked, head)
	}

	l.alice.publishKept(tiny, "2")
	carol.types("dockchain show "+l.id+"/app:2", 0)
	if out, _ := l.alice.run("dockchain images", nil); strings.Contains(out, "only here") {
		t.Error("a kept release counts as only here")
	}

	// Peers come first.
	dave := l.user("--bootstrap", carol.addr())
	testnet.Await(t, "a peer", func() bool { return dave.peer(carol.roadNode).Connected })
	dave.fetch(link, app, nil)
	if layer := "GET /v2/alice/dockchain/blobs/" + fixture.LargestBlob(app).String(); slices.Contains(l.registry.takeRequests(), layer) {
		t.Error("the layer came from the registry, although a peer has it")
	}

	// A layer that is always wrong is not downloaded forever.
	eve := l.user()
	eve.types("dockchain alias add alice "+keeperNamespace, 0)
	eve.types("dockchain show alice/app:1", 0)
	l.registry.damage(fixture.LargestBlob(app))
	eve.types("dockchain fetch --timeout 10s alice/app:1", 10, keeperNamespace)
}

func TestRegistryKeeperRefusals(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newKeeperLab(t)
	alice := l.alice
	image := func(seed uint64) *testnet.Layout { return fixture.TinyImage(16910 + seed).Lay(t) }

	alice.types(publishLine(image(0), "0")+" --keeper docker://"+keeperHost+"/other", 1, "you do not claim it")
	alice.types("dockchain config set keeper acme=docker://"+keeperNamespace, 2, "only in the public network")
	alice.types("dockchain config set keeper "+keeperNamespace, 2, "docker://"+keeperNamespace)
	alice.types("dockchain config set keeper docker://"+keeperNamespace, 0)
	first := alice.publishKept(image(1), "1")
	alice.types("dockchain author ci-key", 1, "cannot make jobs take turns")
	behind, diverged := l.copyOf(alice), l.copyOf(alice)

	// Without the registry, she can revoke but not publish.
	l.registry.schedule(failing, 0, 1<<30, nil)
	alice.types(publishLine(image(2), "2"), 1, "nothing was signed")
	alice.types("dockchain revoke me/app:1 --yes --reason leaks", 3, "not kept", "dockchain author claim "+keeperNamespace)
	alice.types("dockchain doctor | cat", 0, "may lack your newest entries")
	l.registry.heal()
	alice.types("dockchain author claim "+keeperNamespace, 0, "which was behind")
	bob := l.user()
	bob.types("dockchain fetch '"+first+"'", 12, "leaks")

	l.write("config.json", "{}")
	alice.types(publishLine(image(2), "2"), 1, "nothing was signed", "docker login")
	l.logIn()
	alice.publishKept(image(2), "2")

	// A machine without the setting follows her log, and imports what it lacks.
	behind.types("dockchain revoke me/app:2 --yes --reason crashes", 0, "Kept by")
	bob.types("dockchain verify "+l.id+"/app:2", 12, "crashes")
	diverged.types("dockchain revoke me/app:1 --yes --reason other --keeper none", 0)
	if out, code := diverged.run(publishLine(image(5), "5")+" --keeper docker://"+keeperNamespace, nil); code == 0 || !strings.Contains(out, "frozen") {
		t.Error("a machine whose log differs signs")
	}

	// Her recovery reaches the reader, and neither history's revocations are lost.
	diverged.types("dockchain config set keeper docker://"+keeperNamespace, 0)
	diverged.types("dockchain author recover --yes", 0, "Kept by")
	sixth := image(6)
	bob.fetch(diverged.publishKept(sixth, "6"), sixth, nil)
	bob.types("dockchain verify "+l.id+"/app:1", 12)
}

// A registry that no longer gets her revocations must not go on serving her releases.
func TestRegistryKeeperLosesItsRole(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newKeeperLab(t)
	l.alice.types("dockchain config set keeper docker://"+keeperNamespace, 0)
	one, two := fixture.TinyImage(16921).Lay(t), fixture.TinyImage(16922).Lay(t)
	first, second := l.alice.publishKept(one, "1"), l.alice.publishKept(two, "2")

	l.registry.untag("author") // as a rule for old tags would
	bob := l.user()
	bob.fetch(first, one, nil)
	l.alice.types("dockchain revoke me/app:1 --yes --reason leaks", 0, "Kept by")
	bob.awaits("dockchain verify "+l.id+"/app:1", "leaks")

	l.alice.types("dockchain author claim "+keeperNamespace+" --end", 0, "no longer your keeper")
	l.user().types("dockchain fetch --timeout 3s '"+second+"'", 10)
}

func TestRegistryKeeperIsAskedBeforeCachedPull(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newKeeperLab(t)
	l.alice.types("dockchain config set keeper docker://"+keeperNamespace, 0)
	one, two := fixture.TinyImage(16951).Lay(t), fixture.TinyImage(16952).Lay(t)
	bob := l.user()
	bob.fetch(l.alice.publishKept(one, "latest"), one, nil)
	bob.types("dockchain verify "+l.id+"/app:latest", 0)
	asked := time.Now()
	l.alice.publishKept(two, "latest")
	time.Sleep(time.Minute - time.Since(asked)) // so long is an answer good enough
	bob.pull(l.id+"/app", "latest", two)
}

// A machine that is behind would fork the log if it moved on without reading the former keeper.
func TestRegistryKeeperIsReadBeforeItEnds(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newKeeperLab(t)
	l.alice.types("dockchain config set keeper docker://"+keeperNamespace, 0)
	link := l.alice.publishKept(fixture.TinyImage(16941).Lay(t), "1")
	behind := l.copyOf(l.alice)
	l.alice.publishKept(fixture.TinyImage(16942).Lay(t), "2")

	behind.types("dockchain config set keeper none", 0)
	l.registry.schedule(failing, 0, 1<<30, nil)
	behind.types("dockchain author claim "+keeperNamespace, 1, "nothing was signed", keeperNamespace+" --end")
	l.registry.heal()
	behind.types("dockchain author claim "+keeperNamespace+" --end", 0, "no longer your keeper")
	behind.types("dockchain ledger log me", 0, "app:2")
	l.user().types("dockchain fetch --timeout 3s '"+link+"'", 10)
}

// Old links and a machine that is behind both follow her log to its next keeper.
func TestRegistryKeeperMoves(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	const next = keeperHost + "/next"
	l := newKeeperLab(t)
	l.alice.types("dockchain config set keeper docker://"+keeperNamespace, 0)
	one, two := fixture.TinyImage(16931).Lay(t), fixture.TinyImage(16932).Lay(t)
	first := l.alice.publishKept(one, "1")
	behind := l.copyOf(l.alice)

	l.alice.types("dockchain config set keeper docker://"+next, 0)
	l.alice.types("dockchain author claim "+next, 0, keeperNamespace+" is no longer your keeper", "Kept by "+next)
	l.alice.types(publishLine(two, "2"), 0, "Kept by "+next)
	behind.types("dockchain revoke me/app:2 --yes --reason crashes", 0, "Kept by "+next)

	bob := l.user()
	bob.fetch(first, one, nil)
	bob.types("dockchain verify "+l.id+"/app:2", 12, "crashes")
}
