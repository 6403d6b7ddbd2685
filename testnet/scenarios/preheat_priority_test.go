package scenarios

import (
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Preheating is throttled while a client pulls from the node.
func TestPullsGoBeforePreheats(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, m := newPreheatLab(t, 2, nil)
		wanted, ahead := testnet.Image{Seed: 622, Layers: []int64{32 << 20}}.Lay(t), testnet.Image{Seed: 623, Layers: []int64{24 << 20}}.Lay(t)
		o.Push(wanted, "1")
		o.Push(ahead, "2")
		name := o.Host + "/org/app"
		m[1].Get(name+"/manifests/1", 1<<20)
		res, err := http.Get("http://" + m[1].Node.Addresses().Registry + "/v2/" + name + "/blobs/" + fixture.LargestBlob(wanted).String())
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if _, err := io.ReadFull(res.Body, make([]byte, 1)); err != nil { // and no more for now
			t.Fatal(err)
		}
		got := make(chan map[string]api.Preheated)
		go func() {
			got <- m[0].Preheat(t.Context(), api.PreheatRequest{Images: []string{name + ":2"}, Members: []string{"machine-1"}})
		}()
		layer := fixture.LargestBlob(ahead)
		testnet.Await(t, "a preheat to begin", func() bool { return o.BytesSent(layer) > 0 })
		time.Sleep(2 * time.Second) // time in which all of it could come
		if n := o.BytesSent(layer); m[1].Has(layer) || n == 0 || n > 16<<20 {
			t.Errorf("while a client takes an image, %d bytes of another one came; all of it: %v", n, m[1].Has(layer))
		}
		if _, err := io.Copy(io.Discard, res.Body); err != nil {
			t.Fatal(err)
		}
		if p := (<-got)["machine-1"]; p.State != api.FetchDone {
			t.Errorf("%+v", p)
		}
	})
}
