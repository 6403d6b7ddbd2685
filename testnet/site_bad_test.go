package main_test

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// largestOf is the largest blob of an image.
func largestOf(l *testnet.Layout) (d digest.Digest) {
	for other, size := range l.Blobs {
		if d == "" || size > l.Blobs[d] {
			d = other
		}
	}
	return d
}

// Of what neighbours give, clients see nothing before its digest matched, but for what the
// registry vouches for: so those that wait get the head of the answer, and stay.
func TestSiteWaitingClient(t *testing.T) {
	t.Parallel()
	o := newOrigin(t)
	l := testnet.Image{Seed: 91, Layers: []int64{14 << 20}}.Lay(t)
	o.push(l, "1.0")
	o.slowly(1 << 20)
	nodes, name, d := site(testnet.New(t, 2)), o.host+"/org/app", largestOf(l)
	first := puller{t, nodes.Node(0)}
	first.pull(name + ":1.0")
	one := make([]byte, 1)
	if _, err := io.ReadFull(first.open(name, d), one); err != nil { // it has begun
		t.Fatal(err)
	}
	second := puller{t, nodes.Node(1)}
	second.pull(name + ":1.0")
	res, err := http.Get("http://" + nodes.Node(1).Addresses().Registry + "/v2/" + name + "/blobs/" + d.String())
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if n := o.sentOf(d); n >= l.Blobs[d] {
		t.Errorf("the head of the answer came when the registry had given %d bytes", n)
	}
	got, err := io.ReadAll(res.Body)
	if err != nil || !bytes.Equal(got, o.read(l, d)) {
		t.Errorf("got %d bytes, %v", len(got), err)
	}
	if n := o.sentOf(d); n > l.Blobs[d]+1<<20 {
		t.Errorf("the registry gave %d bytes", n)
	}
}

// Who has wrong bytes costs its neighbours the time of a layer, and not each of them a copy
// from the registry.
func TestSiteWrongBytes(t *testing.T) {
	t.Parallel()
	o := newOrigin(t)
	l := testnet.Image{Seed: 92, Layers: []int64{3 << 20}}.Lay(t)
	o.push(l, "1.0")
	nodes := site(testnet.New(t, 5).Configure(func(_ int, cfg *node.Config) { cfg.Site.AnswerWithin = testnet.Patience })) // on a busy machine
	name, d := o.host+"/org/app", largestOf(l)
	liar := puller{t, nodes.Node(0)}
	liar.pull(name + ":1.0")
	liar.whole(name, l)
	spoil(t, nodes.Node(0), d)
	before := o.sentOf(d)
	var wg sync.WaitGroup
	for i := 1; i < 5; i++ {
		wg.Go(func() {
			p := puller{t, nodes.Node(i)}
			if _, err := p.try(name + ":1.0"); err != nil {
				t.Errorf("node %d: %v", i, err)
				return
			}
			p.whole(name, l)
		})
	}
	wg.Wait()
	if n := o.sentOf(d) - before; n > 2*l.Blobs[d] {
		t.Errorf("the registry gave %d bytes for a layer of %d", n, l.Blobs[d])
	}
}

// spoil changes a byte of a blob behind the back of a node.
func spoil(t *testing.T, n *testnet.Node, d digest.Digest) {
	t.Helper()
	spoiled := false
	err := filepath.WalkDir(n.Home(), func(path string, e os.DirEntry, err error) error {
		if err != nil || e.Name() != d.Encoded() || !e.Type().IsRegular() {
			return err
		}
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		b[len(b)/2]++
		if err := os.Remove(path); err != nil { // others may read it
			return err
		}
		spoiled = true
		return os.WriteFile(path, b, 0o600)
	})
	if err != nil || !spoiled {
		t.Fatalf("spoiling %s: %v", d, err)
	}
}

// When the one that fetches for all leaves, the others go on from the byte that was reached.
func TestSiteFetcherLeaves(t *testing.T) {
	t.Parallel()
	o := newOrigin(t)
	l := testnet.Image{Seed: 93, Layers: []int64{8 << 20}}.Lay(t)
	o.push(l, "1.0")
	o.slowly(2 << 20)
	nodes, name, d := site(testnet.New(t, 5)), o.host+"/org/app", largestOf(l)
	first := puller{t, nodes.Node(0)}
	first.pull(name + ":1.0")
	if _, err := io.ReadFull(first.open(name, d), make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	for i := 1; i < 5; i++ {
		wg.Go(func() {
			p := puller{t, nodes.Node(i)}
			if _, err := p.try(name + ":1.0"); err != nil {
				t.Errorf("node %d: %v", i, err)
				return
			}
			p.whole(name, l)
		})
	}
	testnet.Await(t, "half of the layer", func() bool { return o.sentOf(d) > l.Blobs[d]/2 })
	nodes.Node(0).Stop()
	wg.Wait()
	if n := o.sentOf(d); n > l.Blobs[d]*3/2 {
		t.Errorf("the registry gave %d bytes for a layer of %d", n, l.Blobs[d])
	}
}

// A neighbour that gives little is passed over where the registry gives more.
func TestSiteSlowNeighbour(t *testing.T) {
	t.Parallel()
	o := newOrigin(t)
	l := testnet.Image{Seed: 94, Layers: []int64{16 << 20}}.Lay(t)
	o.push(l, "1.0")
	nodes, name, d := site(testnet.New(t, 2)), o.host+"/org/app", largestOf(l)
	first, second := puller{t, nodes.Node(0)}, puller{t, nodes.Node(1)}
	first.pull(name + ":1.0")
	o.slowly(200 << 10)
	if _, err := io.ReadFull(first.open(name, d), make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	o.set(func() { o.rate = nil }) // for others
	second.pull(name + ":1.0")
	second.whole(name, l)
	if first.has(d) {
		t.Error("the slow one was waited for")
	}
}
