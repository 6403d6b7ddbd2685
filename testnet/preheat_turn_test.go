package main_test

import (
	"io"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// As long as a client takes an image from a node, what that fetches for others only trickles.
func TestPullsGoBeforePreheats(t *testing.T) {
	t.Parallel()
	o, m := newPreheatLab(t, 2, nil)
	wanted, ahead := testnet.Image{Seed: 622, Layers: []int64{32 << 20}}.Lay(t), testnet.Image{Seed: 623, Layers: []int64{24 << 20}}.Lay(t)
	o.push(wanted, "1")
	o.push(ahead, "2")
	name := o.host + "/org/app"
	m[1].get(name+"/manifests/1", 1<<20)
	res, err := http.Get("http://" + m[1].n.Addresses().Registry + "/v2/" + name + "/blobs/" + largestOf(wanted).String())
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if _, err := io.ReadFull(res.Body, make([]byte, 1)); err != nil { // and no more for now
		t.Fatal(err)
	}
	got := make(chan map[string]api.Preheated)
	go func() {
		got <- m[0].preheat(t.Context(), api.PreheatRequest{Images: []string{name + ":2"}, Members: []string{"machine-1"}})
	}()
	layer := largestOf(ahead)
	testnet.Await(t, "a preheat to begin", func() bool { return o.sentOf(layer) > 0 })
	begun := time.Now()
	testnet.Await(t, "time in which all of it could come", func() bool { return time.Since(begun) > 2*time.Second })
	if n := m[1].partly(layer); m[1].has(layer) || n == 0 || n > 16<<20 {
		t.Errorf("while a client takes an image, %d bytes of another one came; all of it: %v", n, m[1].has(layer))
	}
	if _, err := io.Copy(io.Discard, res.Body); err != nil {
		t.Fatal(err)
	}
	if p := (<-got)["machine-1"]; p.State != api.FetchDone {
		t.Errorf("%+v", p)
	}
}

// partly is how much is here of a blob that is on its way.
func (p puller) partly(d digest.Digest) int64 {
	info, err := os.Stat(p.n.Exchange().Blobs.Partial(d))
	if err != nil {
		return 0
	}
	return info.Size()
}
