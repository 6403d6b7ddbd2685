package scenarios

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Clients see data from LAN peers only after its digest is verified, unless the registry vouches for it. Waiting
// clients get the response header early, so that they do not disconnect.
func TestSiteWaitingClient(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 91, Layers: []int64{14 << 20}}.Lay(t)
		o.Push(l, "1.0")
		o.Throttle(1 << 20)
		nodes, name, d := onOneLAN(testnet.New(t, 2)), o.Host+"/org/app", fixture.LargestBlob(l)
		first := fixture.NewPuller(t, nodes.Node(0))
		first.Pull(name + ":1.0")
		one := make([]byte, 1)
		if _, err := io.ReadFull(first.Open(name, d), one); err != nil { // it has begun
			t.Fatal(err)
		}
		second := fixture.NewPuller(t, nodes.Node(1))
		second.Pull(name + ":1.0")
		res, err := http.Get("http://" + nodes.Node(1).Addresses().Registry + "/v2/" + name + "/blobs/" + d.String())
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if n := o.BytesSent(d); n >= l.Blobs[d] {
			t.Errorf("the head of the answer came when the registry had given %d bytes", n)
		}
		got, err := io.ReadAll(res.Body)
		if err != nil || !bytes.Equal(got, o.Read(l, d)) {
			t.Errorf("got %d bytes, %v", len(got), err)
		}
		if n := o.BytesSent(d); n > l.Blobs[d]+1<<20 {
			t.Errorf("the registry gave %d bytes", n)
		}
	})
}

// A LAN peer with corrupt data delays the others by one layer download, but does not make each of them download from
// the registry.
func TestSiteWrongBytes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 92, Layers: []int64{3 << 20}}.Lay(t)
		o.Push(l, "1.0")
		nodes := onOneLAN(testnet.New(t, 5))
		name, d := o.Host+"/org/app", fixture.LargestBlob(l)
		liar := fixture.NewPuller(t, nodes.Node(0))
		liar.Pull(name + ":1.0")
		liar.WantAllBlobs(name, l)
		spoil(t, nodes.Node(0), d)
		before := o.BytesSent(d)
		var wg sync.WaitGroup
		for i := 1; i < 5; i++ {
			wg.Go(func() {
				p := fixture.NewPuller(t, nodes.Node(i))
				if _, err := p.Try(name + ":1.0"); err != nil {
					t.Errorf("node %d: %v", i, err)
					return
				}
				p.WantAllBlobs(name, l)
			})
		}
		wg.Wait()
		if n := o.BytesSent(d) - before; n > 2*l.Blobs[d] {
			t.Errorf("the registry gave %d bytes for a layer of %d", n, l.Blobs[d])
		}
	})
}

// spoil changes a byte of a blob behind the back of a node.
func spoil(t testing.TB, n *testnet.Node, d digest.Digest) {
	t.Helper()
	if err := n.Primary().Blobs.Sync(d); err != nil { // or the file could move
		t.Fatal(err)
	}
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

// If the node that downloads for the site leaves, the others resume at the same offset.
func TestSiteFetcherLeaves(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 93, Layers: []int64{8 << 20}}.Lay(t)
		o.Push(l, "1.0")
		o.Throttle(2 << 20)
		nodes, name, d := onOneLAN(testnet.New(t, 5)), o.Host+"/org/app", fixture.LargestBlob(l)
		first := fixture.NewPuller(t, nodes.Node(0))
		first.Pull(name + ":1.0")
		if _, err := io.ReadFull(first.Open(name, d), make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		var wg sync.WaitGroup
		for i := 1; i < 5; i++ {
			wg.Go(func() {
				p := fixture.NewPuller(t, nodes.Node(i))
				if _, err := p.Try(name + ":1.0"); err != nil {
					t.Errorf("node %d: %v", i, err)
					return
				}
				p.WantAllBlobs(name, l)
			})
		}
		testnet.Await(t, "half of the layer", func() bool { return o.BytesSent(d) > l.Blobs[d]/2 })
		nodes.Node(0).Stop()
		wg.Wait()
		if n := o.BytesSent(d); n > l.Blobs[d]*3/2 {
			t.Errorf("the registry gave %d bytes for a layer of %d", n, l.Blobs[d])
		}
	})
}

// A slow LAN peer is bypassed if the registry is faster.
func TestSiteSlowNeighbour(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 94, Layers: []int64{8 << 20}}.Lay(t) // takes one request, which stays slow
		o.Push(l, "1.0")
		nodes, name, d := onOneLAN(testnet.New(t, 2)), o.Host+"/org/app", fixture.LargestBlob(l)
		first, second := fixture.NewPuller(t, nodes.Node(0)), fixture.NewPuller(t, nodes.Node(1))
		first.Pull(name + ":1.0")
		o.Throttle(200 << 10)
		if _, err := io.ReadFull(first.Open(name, d), make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		o.Set(func() { o.Rate = nil }) // for others
		second.Pull(name + ":1.0")
		second.WantAllBlobs(name, l)
		if first.Has(d) {
			t.Error("the slow one was waited for")
		}
	})
}
