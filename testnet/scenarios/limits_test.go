package scenarios

import (
	"context"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A fetch survives a pause longer than its stall timeout, and resumes afterwards. During the pause, the registry
// serves local images and new fetches are refused.
func TestPausedNode(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
			if i == 0 {
				cfg.UploadLimit = 2 << 20
			}
		}).Start().Connect().AwaitPeers(1)
		publisher, fetcher := net.Node(0), net.Node(1)
		first := publisher.PublishLayout("small:1.0", testnet.Image{Seed: 420, Layers: []int64{200 << 10}}.Lay(t))
		layout := testnet.Image{Seed: 421, Layers: []int64{8 << 20}}.Lay(t)
		pub := publisher.PublishLayout("app:1.0", layout)
		other := publisher.PublishLayout("other:1.0", testnet.Image{Seed: 422, Layers: []int64{1 << 20}}.Lay(t))
		fetcher.Fetch(first.Magnet)

		c := fixture.APIOf(fetcher)
		defer c.Close()
		ctx, cancel := testnet.Deadline(t)
		defer cancel()
		set := func(r api.LimitsRequest) {
			if _, err := c.SetLimits(ctx, r); err != nil {
				t.Fatal(err)
			}
		}
		begun := make(chan struct{})
		ended := make(chan error, 1)
		out := filepath.Join(t.TempDir(), "out")
		go func() {
			told := false
			_, err := c.Fetch(ctx, api.FetchRequest{Target: pub.Magnet, Export: "oci:" + out}, func(p api.Progress) {
				if p.Step == "fetch" && p.Total == 8<<20 && p.Done > 0 && !told {
					told = true
					close(begun)
				}
			})
			ended <- err
		}()
		select {
		case <-begun:
		case err := <-ended:
			t.Fatalf("the fetch ended before it was paused: %v", err)
		}
		set(api.LimitsRequest{Pause: true})
		if _, err := c.Fetch(ctx, api.FetchRequest{Target: other.Magnet}, nil); !errors.Is(err, api.ErrPaused) {
			t.Errorf("a fetch while paused: %v", err)
		}
		time.Sleep(75 * time.Second) // longer than the fetch may be without progress
		a, err := c.Activity(ctx)
		if err != nil || !a.Limits.Paused || len(a.Transfers) != 1 || a.Limits.Connections != 0 {
			t.Errorf("activity %+v, %v", a, err)
		}
		pullWhole(t, ctx, fetcher, first.Author+"/small", first.Digest)
		select {
		case err := <-ended:
			t.Fatalf("the fetch ended while paused: %v", err)
		default:
		}
		set(api.LimitsRequest{Resume: true})
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		testnet.SameLayout(t, layout, out)
	})
}

// Web seed traffic counts as uploads to ordinary clients, obeys their rate limit, and stops while peer traffic is
// paused.
func TestWebSeedIsUnderTheLimits(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 600 << 10
		n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.UploadLimit = 2 << 20 }).Start().Node(0)
		l := testnet.Image{Seed: 423, Layers: []int64{size}}.Lay(t)
		n.PublishLayout("app:1.0", l)
		c := fixture.APIOf(n)
		defer c.Close()
		url := "http://" + n.Addresses().API + "/webseed/" + strings.Replace(l.Root.Digest.String(), ":", "-", 1) +
			"/blobs/sha256/" + fixture.LayerOfSize(t, l, size).Encoded()
		set := func(r api.LimitsRequest) {
			if _, err := c.SetLimits(t.Context(), r); err != nil {
				t.Fatal(err)
			}
		}
		if b, status := fixture.Get(t, url); status != http.StatusOK || len(b) != size {
			t.Errorf("%d, %d bytes", status, len(b))
		}
		counted := regexp.MustCompile(`(?m)^dockchain_traffic_bytes_total{class="client",direction="up",kind="torrent"} (\S+)$`)
		sent := func() float64 {
			t.Helper()
			b, status := fixture.Get(t, "http://"+n.Addresses().API+"/metrics")
			found := counted.FindSubmatch(b)
			if found == nil {
				t.Fatalf("metrics: %d %s", status, b)
			}
			up, err := strconv.ParseFloat(string(found[1]), 64)
			if err != nil {
				t.Fatal(err)
			}
			return up
		}
		if got := sent(); got != size {
			t.Errorf("%.0f bytes are counted of %d", got, size)
		}
		set(api.LimitsRequest{Pause: true})
		if b, status := fixture.Get(t, url); status != http.StatusServiceUnavailable {
			t.Errorf("while paused: %d, %d bytes", status, len(b))
		}
		set(api.LimitsRequest{Resume: true})
		if _, status := fixture.Get(t, url); status != http.StatusOK || sent() != 2*size {
			t.Errorf("afterwards: %d, %.0f bytes counted", status, sent())
		}
	})
}

// pullWhole reads a manifest from a node's registry.
func pullWhole(t testing.TB, ctx context.Context, n *testnet.Node, repo, digest string) {
	t.Helper()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Addresses().Registry+"/v2/"+repo+"/manifests/"+digest, nil)
	if err != nil {
		t.Fatal(err)
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != http.StatusOK || !strings.Contains(string(b), "layers") {
		t.Errorf("the registry answers %s, %v: %.200s", res.Status, err, b)
	}
}
