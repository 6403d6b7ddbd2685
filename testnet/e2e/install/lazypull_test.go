//go:build e2e

package install

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/mounts"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const eio = "input/output error"

// podman runs an image that is barely downloaded. Once it is complete, the container no longer depends on dockchain.
func TestEarlyStart(t *testing.T) {
	t.Parallel()
	t.Run("tar", func(t *testing.T) { t.Parallel(); startEarly(t, false) })
	t.Run("gzip", func(t *testing.T) { t.Parallel(); startEarly(t, true) })
}

func startEarly(t *testing.T, packed bool) {
	l := earlyLabWith(t, 2, func(cfg *node.Config) { // room is reserved once
		if cfg.Storage.Quota = earlyFiles << 20 * 3 / 2; packed {
			cfg.Storage.Quota = earlyFiles << 20 * 5 / 2
		}
	}, packed)
	bob := l.useNode(1)
	l.limit(l.alice, trickle)
	c := l.run("alice/app:1")
	if given := l.given(l.alice); given == 0 || given >= earlyFiles<<20 {
		t.Fatalf("%d bytes were given before the first line", given)
	}
	c.reads("word", []byte("one"))
	c.fails("gone", "no such file")
	c.reads(earlyFile(20))
	if out := l.command(bob.Home(), "fetches"); !strings.Contains(out, "alice/app:1") || !strings.Contains(out, "a container reads it already") {
		t.Errorf("fetches says\n%s", out)
	}
	if n, err := testnet.Metric(t.Context(), l.socket, `dockchain_early_mounts{state="early"}`); n == 0 {
		t.Errorf("no layer counts as early: %v", err)
	}
	if pulled := tool.InspectPodmanImage(t, l.podman, l.registry+"/alice/app:1"); !slices.Contains(pulled.RepoDigests, l.registry+"/alice/app@"+l.image.Root.Digest.String()) {
		t.Errorf("podman has %+v", pulled)
	}

	l.limit(l.alice, 0)
	l.awaitWhole(1)
	if own, _ := filepath.Glob(l.dir + "/root/overlay/*/diff/reader"); len(own) > 0 {
		t.Errorf("podman has a copy: %s", own)
	}
	testnet.AwaitNil(t, "podman to give the same tars again", func() error {
		out, err := l.podman.Try("save", "--output", l.dir+"/saved", l.registry+"/alice/app:1")
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	if out := l.command(bob.Home(), "rm", "alice/app:1") + l.command(bob.Home(), "gc", "--grace", "0s", "--to", "0"); !packed && !strings.Contains(out, "podman") {
		t.Errorf("rm does not say why layers stay:\n%s", out)
	}
	l.alice.Stop()
	bob.Stop()
	l.killService()
	c.readsAll()

	// After a boot, the layers are mounted without the node.
	l.boot()
	l.run("alice/app:1").reads(earlyFile(7))

	bob.Start()
	l.podman.Must("rm", "-a", "-f", "-t", "0")
	l.podman.Must("rmi", "-a")
	l.awaitWhole(0)
	l.command(bob.Home(), "gc", "--grace", "0s")
	if _, err := bob.Primary().Blobs.Stat(l.lowest); err == nil {
		t.Error("a layer stays that podman no longer uses")
	}
}

// The node is killed while a container runs, then the service, and then the machine.
func TestEarlyStartWhenAllFail(t *testing.T) {
	t.Parallel()
	l := newEarlyLab(t, 1, nil)
	home := testnet.Home(t)
	start := func() *testnet.Process {
		return testnet.Run(t, fixture.Program(t), home, "--early-holders", "1", "--bootstrap", l.alice.Addr())
	}
	bob := start()
	l.use(home, bob.Addresses.Registry)
	l.limit(l.alice, trickle)
	c := l.run("alice/app:1")
	c.reads(earlyFile(3))

	bob.Kill()
	dropCaches(t, l)
	c.reads(earlyFile(3))
	name, content := l.missingFile(home)
	c.ask(name)
	bob = start()
	c.hears(name, content)

	l.killService()
	name, content = l.missingFile(home)
	c.fails(name, eio)
	l.startService()
	c.reads(name, content)

	bob.Kill()
	l.boot()
	c = l.run("alice/app:1")
	c.reads(name, content)
	start()
	l.limit(l.alice, 0)
	l.awaitWhole(1)
	c.readsAll()
}

// dropCaches has the kernel forget what containers have read.
func dropCaches(t *testing.T, l *earlyLab) {
	t.Helper()
	files, _ := filepath.Glob(mounts.StoreDir(l.dir+"/mounts") + "/overlay/*/diff/data/*")
	for _, name := range files {
		if out, err := tool.New(t, "dd").Try("if="+name, "iflag=nocache", "count=0"); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
}

// Reads fail while nobody has their pieces, and work again when somebody does.
func TestEarlyStartWhenHoldersLeave(t *testing.T) {
	t.Parallel()
	// Only this test waits for a read to time out. The others keep the default, because the race detector can stall
	// the whole process for seconds.
	l := newEarlyLab(t, 2, func(cfg *node.Config) { cfg.Early.Patience = 20 * time.Second })
	bob := l.useNode(1)
	l.limit(l.alice, trickle)
	c := l.run("alice/app:1")
	holder := l.alice.ID().String()
	l.alice.Stop()
	name, content := l.missingFile(bob.Home())
	c.fails(name, eio)
	if out := l.command(bob.Home(), "doctor"); !strings.Contains(out, "containers of alice/app:1 cannot read") || !strings.Contains(out, holder) {
		t.Errorf("doctor says\n%s", out)
	}
	l.alice.Start().Connect(bob)
	l.limit(l.alice, 0)
	l.awaitWhole(1)
	c.reads(name, content)
}

// A lazy pull works although one of two seeders has corrupt data files and a wrong prefetch order.
func TestEarlyStartBesideALiar(t *testing.T) {
	t.Parallel()
	l := newEarlyLab(t, 3, func(cfg *node.Config) { cfg.Early.Holders = 2 })
	bob := l.useNode(1) // first, because the liar would repair its file while this builds the program
	liar := l.nodes.Node(2)
	liar.Fetch(fixture.AuthorID(t, l.alice) + "/app:1")
	path := liar.Primary().Blobs.Path(l.lowest)
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, _ := os.Stat(path)
	for i := range earlyFiles << 6 {
		b[i>>6*(1<<20+512)+512+i&63<<14] ^= 1
	}
	if err := os.WriteFile(path, b, 0o600); err != nil || os.Chtimes(path, before.ModTime(), before.ModTime()) != nil {
		t.Fatal(err)
	}
	err = liar.Primary().Store.Storage().Update(func(tx kv.Txn) error {
		return tx.Set("order/"+l.image.Root.Digest.String(), []byte{0, 40, 0, 0xff, 0x7f, 9, 1, 0, 41, 0xff})
	})
	if err != nil {
		t.Fatal(err)
	}
	l.limit(l.alice, 8*trickle)
	c := l.run("alice/app:1")
	l.awaitMounts("an early start", func(m api.MountsStatus) bool { return len(m.Layers) == 1 })
	c.readsAll()
	bob.AwaitReason(liar.ID(), "piece")
	l.awaitWhole(1)
}

// Machines that lazily pull an image at once get pieces from each other. The seeder need not be the publisher.
func TestEarlyStartsTogether(t *testing.T) {
	t.Parallel()
	l := earlyLabWith(t, 5, nil, true)
	holder := l.nodes.Node(1)
	holder.Fetch(fixture.AuthorID(t, l.alice) + "/app:1")
	var machines []*earlyLab
	for i := 2; i < 5; i++ {
		machines = append(machines, l.another())
		machines[i-2].useNode(i)
	}
	l.alice.Stop()
	l.limit(holder, 2*trickle)
	var all []reader
	for _, m := range machines {
		all = append(all, m.begin("alice/app:1"))
	}
	for i, c := range all {
		c.awaitReady()
		if m, err := machines[i].bob.Mounts(t.Context()); len(m.Layers) != 1 {
			t.Fatalf("it has not started early: %+v, %v", m, err)
		}
	}
	for i := range 4 {
		name, content := earlyFile(30 + i)
		for _, c := range all {
			c.ask(name)
		}
		for _, c := range all {
			c.hears(name, content)
		}
	}
	testnet.Await(t, "a machine to serve another", func() bool {
		return slices.ContainsFunc(l.nodes.Nodes()[2:], func(n *testnet.Node) bool { return l.given(n) >= 256<<10 })
	})
}

// Where an image may not start early, podman pulls it as usual, and the list of fetches says why.
func TestNoEarlyStart(t *testing.T) {
	t.Parallel()
	l := newEarlyLab(t, 2, func(cfg *node.Config) { cfg.Early.Holders = 2 })
	bob := l.useNode(1)
	l.alice.Publish("small:1", testnet.Image{Blobs: []testnet.Blob{fixture.TarOfFiles(t, 1, earlyFile)}})
	for image, why := range map[string]string{"alice/app:1": "1 of the 2 nodes", "alice/small:1": "it is smaller than"} {
		l.podman.Must("pull", "--tls-verify=false", l.registry+"/"+image)
		if out := l.command(bob.Home(), "fetches"); !strings.Contains(out, "no early start: "+why) {
			t.Errorf("after a pull of %s, fetches says\n%s", image, out)
		}
	}
	if err := l.bob.RemoveAlias(t.Context(), "alice"); err != nil {
		t.Fatal(err)
	}
	l.alice.Publish("other:1", testnet.Image{Blobs: []testnet.Blob{fixture.TarOfFiles(t, 33, earlyFile)}})
	l.podman.Must("pull", "--tls-verify=false", l.registry+"/"+fixture.AuthorID(t, l.alice)+"/other:1")
	if out := l.command(bob.Home(), "fetches"); !strings.Contains(out, "no early start: its author is a stranger") {
		t.Errorf("after a pull from a stranger, fetches says\n%s", out)
	}
	l.awaitMounts("no mounts", func(m api.MountsStatus) bool { return len(m.Layers) == 0 })

	// What is here needs no holder, and podman makes no copy of it.
	l.podman.Must("rmi", "-a")
	image := fixture.AuthorID(t, l.alice) + "/app:1"
	l.alice.Stop()
	l.run(image).reads(earlyFile(1))
	l.awaitWhole(1)
}
