package scenarios

import (
	"io"
	"net/http"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func begun(r api.FetchRecord) bool { return r.State == api.FetchRunning && r.Done > 0 }

// A fetch continues after its requester disconnects. Two spellings of the same image result in one fetch.
func TestFetchOutlivesItsReader(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(fixture.SlowSeeder).Start().Connect().AwaitPeers(1)
		pub := net.Node(0).Publish("app:1.0", testnet.Image{Seed: 700, Layers: []int64{5 << 20, 1 << 20}})
		n := net.Node(1)
		list, c := fixture.FetchQueueOf(t, n)
		name := pub.Author + "/app:1.0"
		first := list.Start(name)
		if _, err := c.Fetch(t.Context(), api.FetchRequest{Target: "no/such"}, nil); err == nil {
			t.Error("another one is fetched")
		}
		_ = c.Close()
		if again := list.Start("  " + name + " "); again.ID != first.ID {
			t.Errorf("asked for twice it is two fetches: %+v and %+v", first, again)
		}
		last := int64(0)
		list.Await(first.ID, "under way", func(r api.FetchRecord) bool {
			if r.Done < last {
				t.Errorf("%d bytes were here, and now it is %d", last, r.Done)
			}
			last = r.Done
			return begun(r)
		})
		if a, err := c.Activity(t.Context()); err != nil || len(a.Transfers) != 1 {
			t.Errorf("one fetch is under way, and the activity is %+v (%v)", a.Transfers, err)
		}
		got := list.AwaitState(first.ID, api.FetchDone)
		if got.Digest != pub.Digest || got.Done != pub.Size || got.Total != pub.Size || got.Ref == "" || got.Ended.IsZero() {
			t.Errorf("it ended as %+v", got)
		}
		if all := list.List(); len(all) != 1 {
			t.Errorf("%d are on the list", len(all))
		}
		if held := n.Fetch(name); held.BytesFromPeers != 0 {
			t.Errorf("%d bytes came once more", held.BytesFromPeers)
		}
	})
}

// A fetch without seeders completes when one appears.
func TestFetchWaitsForSomebody(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start()
		pub := net.Node(0).Publish("app:1.0", testnet.Image{Seed: 701, Layers: []int64{1 << 20}})
		list, _ := fixture.FetchQueueOf(t, net.Node(1))
		byName, byLink := list.Start(pub.Author+"/app:1.0"), list.Start(testnet.BareMagnet(t, pub.Magnet))
		waits := list.AwaitState(byName.ID, api.FetchWaiting)
		if waits.Why == "" {
			t.Errorf("it does not say why it waits: %+v", waits)
		}
		net.Connect()
		for _, r := range []api.FetchRecord{byName, byLink} {
			if got := list.AwaitState(r.ID, api.FetchDone); got.Digest != pub.Digest {
				t.Errorf("it ended as %+v", got)
			}
		}
	})
}

// Stopping a fetch does not affect other readers of the same image.
func TestFetchIsStoppedAlone(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(fixture.SlowSeeder).Start().Connect().AwaitPeers(1)
		const size = 6 << 20
		layout := testnet.Image{Seed: 703, Layers: []int64{size}}.Lay(t)
		pub := net.Node(0).PublishLayout("app:1.0", layout)
		n := net.Node(1)
		list, _ := fixture.FetchQueueOf(t, n)
		r := list.Start(pub.Magnet)
		list.Await(r.ID, "under way", begun)
		pullWhole(t, t.Context(), n, pub.Author+"/app", pub.Digest)
		url := "http://" + n.Addresses().Registry + "/v2/" + pub.Author + "/app/blobs/" + fixture.LayerOfSize(t, layout, size).String()
		res, err := http.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if err := list.StopFetch(t.Context(), r.ID); err != nil {
			t.Fatal(err)
		}
		if all := list.List(); len(all) != 0 {
			t.Errorf("it is still on the list: %+v", all)
		}
		if n, err := io.Copy(io.Discard, res.Body); err != nil || n != size {
			t.Errorf("who pulled it too got %d bytes (%v)", n, err)
		}
		if err := list.StopFetch(t.Context(), r.ID); err == nil {
			t.Error("it is stopped twice")
		}
	})
}

// A rejected fetch keeps its verdict and is not retried.
func TestFetchIsRefused(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		pub := net.Node(0).Publish("app:1.0", testnet.Image{Seed: 704, Layers: []int64{100 << 10}})
		if _, err := net.Node(0).Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app@" + pub.Digest, Reason: "it has a hole"}); err != nil {
			t.Fatal(err)
		}
		list, _ := fixture.FetchQueueOf(t, net.Node(1))
		got := list.AwaitState(list.Start(pub.Magnet).ID, api.FetchFailed)
		if got.Code != "rejected" || got.Verdict == nil || got.Verdict.Accepted || len(got.Verdict.Reasons) == 0 || got.Why == "" {
			t.Errorf("it ended as %+v", got)
		}
		for target, code := range map[string]string{"magnet:?xt=nothing": "unknown_hash", "a b": "bad_request", "nobody/app:1.0": "no_alias"} {
			if got := list.Start(target); got.State != api.FetchFailed || got.Code != code {
				t.Errorf("%s: %+v", target, got)
			}
		}
	})
}
