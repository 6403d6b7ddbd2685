package scenarios

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func mustRevoke(t testing.TB, c *api.Client, target string) {
	t.Helper()
	if _, err := c.Revoke(t.Context(), api.RevokeRequest{Target: target}); err != nil {
		t.Fatal(err)
	}
}

func isRevokedNews(i api.NewsItem) bool { return i.Kind == api.NewsRevoked }

// The first network's status reports a revoked image of another network until its container stops.
func TestThreatRevokedImageKeepsRunning(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		fixture.AddNetwork(t, clientOf(n), api.NetworkRequest{Name: "acme"})
		old := smallImage(t, 6101)
		publish := func(l *testnet.Layout) {
			if _, err := fixture.TryPublish(t, clientOf(n).In("acme"), "me/db:1", l); err != nil {
				t.Fatal(err)
			}
		}
		publish(old)
		record := func(action string) {
			err := n.Primary().Journal.Append(t.Context(), []runs.Event{{
				At: time.Now().UTC(), Kind: runs.Container, Action: action, ID: strings.Repeat("c", 64), Name: "db-1",
				Image: n.Addresses().Registry + "/acme/me/db:1", Digest: old.Root.Digest.String(),
			}})
			if err != nil {
				t.Fatal(err)
			}
		}
		hasAlarm := func() bool {
			s, err := clientOf(n).Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return s.News != nil && len(s.News.RevokedRunning) == 1 && s.News.RevokedRunning[0].Ref == "acme/me/db:1"
		}
		record(runs.Start)
		mustRevoke(t, clientOf(n).In("acme"), "me/db:1")
		publish(smallImage(t, 6102))
		if err := clientOf(n).In("acme").MuteNews(t.Context(), "me/db", true); err != nil {
			t.Fatal(err)
		}
		n.Restart()
		testnet.Await(t, "the alarm", hasAlarm)
		record(runs.Die)
		testnet.Await(t, "the alarm to end", func() bool { return !hasAlarm() })
	})
}

// News of a fetched image outlasts its eviction, and ends when the user removes the image.
func TestNewsOfEvictedImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		alice, bob := net.Node(0), net.Node(1)
		fixture.SetAlias(t, bob, alice, "alice")
		alice.Publish("removed:1", fixture.TinyImage(6103))
		evicted := alice.Publish("evicted:1", fixture.TinyImage(6104))
		bob.Fetch("alice/removed:1")
		bob.Fetch("alice/evicted:1")
		mustRevoke(t, clientOf(alice), "me/removed:1")
		mustRevoke(t, clientOf(alice), "me/evicted:1")
		testnet.Await(t, "news of both", func() bool { return len(fixture.NewsOf(t, bob).News) == 2 })
		if _, err := clientOf(bob).Remove(t.Context(), api.RemoveRequest{Image: "alice/removed:1"}); err != nil {
			t.Fatal(err)
		}
		if got := fixture.Collect(t, bob, 0); got.Images == 0 {
			t.Fatalf("nothing was evicted: %+v", got)
		}
		if got := fixture.NewsOf(t, bob.Restart()).News; len(got) != 1 || got[0].Digest != evicted.Digest {
			t.Errorf("news = %+v, want that of alice/evicted:1", got)
		}
	})
}

// A node that has one platform of a revoked image compares that platform with the fix.
func TestDiffOfRevokedImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		_, alice, bob := namedAuthors(t)
		for _, tag := range []string{"1", "2"} {
			var index v1.ImageIndex = empty.Index
			for _, arch := range []string{"amd64", "arm64"} {
				index = mutate.AppendManifests(index, mutate.IndexAddendum{
					Add:        fixture.RandomImage(t),
					Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: arch}},
				})
			}
			dir, err := layout.Write(t.TempDir(), mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: index}))
			if err != nil {
				t.Fatal(err)
			}
			req := api.PublishRequest{Source: "oci:" + string(dir), As: "me/app:" + tag}
			if _, err := clientOf(alice).Publish(t.Context(), req, nil); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := fixture.FetchPlatform(t, bob, "alice/app:1", "linux/arm64", ""); err != nil {
			t.Fatal(err)
		}
		mustRevoke(t, clientOf(alice), "me/app:1")
		fixture.AwaitNews(t, bob, "the revocation", isRevokedNews)

		req := api.DiffRequest{From: "alice/app:1", To: "alice/app:2"}
		d, err := clientOf(bob).Diff(t.Context(), req, nil)
		if err != nil || d.Answer != api.Different || len(d.OnlyFrom) != 1 || d.OnlyFrom[0] != "linux/amd64" {
			t.Errorf("Diff = %+v, %v; want differences, and linux/amd64 not compared", d, err)
		}
		req.Platform = "linux/amd64"
		if _, err := clientOf(bob).Diff(t.Context(), req, nil); err == nil || !strings.Contains(err.Error(), "lacks files") {
			t.Errorf("Diff of the missing platform: %v", err)
		}
		if status, _ := askRegistry(t, bob, "alice/app:1"); status == http.StatusOK {
			t.Error("the revoked image can be pulled after a comparison")
		}
	})
}

// A container with a former tag is reported only once no valid current tag has its image.
func TestNewsOfRevokedSpareTag(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n, old := testnet.New(t, 1).Start().Node(0), smallImage(t, 6105)
		for _, name := range []string{"db:rc1", "db:1.0.0", "db:1.0"} {
			n.PublishLayout(name, old)
		}
		n.PublishLayout("db:1.0", smallImage(t, 6106))
		err := n.Primary().Journal.Append(t.Context(), []runs.Event{{
			At: time.Now().UTC(), Kind: runs.Container, Action: runs.Start, ID: strings.Repeat("c", 64), Name: "db-1",
			Image: n.Addresses().Registry + "/me/db:1.0", Digest: old.Root.Digest.String(),
		}})
		if err != nil {
			t.Fatal(err)
		}
		isReported := func() bool {
			return slices.ContainsFunc(fixture.NewsOf(t, n).News, func(i api.NewsItem) bool {
				return isRevokedNews(i) && len(i.RunsAs) > 0
			})
		}
		mustRevoke(t, clientOf(n), "me/db:rc1")
		if isReported() {
			t.Error("the image is valid as 1.0.0, but is reported as revoked")
		}
		mustRevoke(t, clientOf(n), "me/db:1.0.0")
		testnet.Await(t, "the report", isReported)
	})
}
