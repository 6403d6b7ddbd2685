package scenarios

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func namedAuthors(t testing.TB) (net *testnet.Net, alice, bob *testnet.Node) {
	t.Helper()
	net = testnet.New(t, 2).Start().Connect().AwaitPeers(1)
	alice, bob = net.Node(0), net.Node(1)
	fixture.SetAlias(t, bob, alice, "alice")
	return net, alice, bob
}

// An author releases a new version, revokes the old one and releases it again. A node that fetched it shows one news
// item, even if it was offline meanwhile.
func TestNewsOfFetchedImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		_, alice, bob := namedAuthors(t)
		alice.Publish("app:1.0", testnet.Image{Seed: 1, Layers: []int64{1000}})
		bob.Fetch("alice/app:1.0")
		if list := fixture.NewsOf(t, bob).News; len(list) > 0 {
			t.Errorf("there is news of the newest image: %+v", list)
		}
		alice.Publish("app:1.1-rc1", testnet.Image{Seed: 2, Layers: []int64{1000}})
		alice.Publish("app:1.1", testnet.Image{Seed: 3, Layers: []int64{1000}})
		alice.Publish("other:7", testnet.Image{Seed: 4, Layers: []int64{1000}})
		newer := fixture.AwaitNews(t, bob, "a newer version", func(i api.NewsItem) bool { return i.Kind == api.NewsNewer && i.Newer == "alice/app:1.1" })
		if newer.Ref != "alice/app:1.0" || newer.Text != "you have 1.0" || newer.Command != "dockchain fetch alice/app:1.1 --load" {
			t.Errorf("it says %+v", newer)
		}

		alice.Publish("app:1.2", testnet.Image{Seed: 6, Layers: []int64{1000}})
		last := fixture.AwaitNews(t, bob, "the newest version alone", func(i api.NewsItem) bool { return i.Newer == "alice/app:1.2" })
		if last.ID != newer.ID {
			t.Errorf("who releases often is told of again: %+v", last)
		}

		bob.Stop()
		reason := "CVE-2026-1 " + strings.Repeat("long ", 36)
		if _, err := alice.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1.0", Reason: reason}); err != nil {
			t.Fatal(err)
		}
		bob.Start()
		bob.Connect(alice)
		revoked := fixture.AwaitNews(t, bob, "a revoked image", func(i api.NewsItem) bool { return i.Kind == api.NewsRevoked })
		if !strings.HasPrefix(revoked.Reason, "CVE-2026-1 long") || len([]rune(revoked.Reason)) != 120 || revoked.Newer != "alice/app:1.2" {
			t.Errorf("it says %+v", revoked)
		}
		c := api.NewLocalClient(bob.Handler())
		defer c.Close()
		s, err := c.Status(t.Context())
		if err != nil || s.News == nil || s.News.Kinds[api.NewsRevoked] != 1 || len(s.News.RevokedRunning) > 0 {
			t.Errorf("status tells %+v, %v", s.News, err)
		}

		bob.Fetch("alice/app:1.2")
		fixture.AwaitNews(t, bob, "that the old one can go", func(i api.NewsItem) bool { return i.Command == "dockchain rm alice/app:1.0" })

		alice.Publish("app:1.0", testnet.Image{Seed: 5, Layers: []int64{1000}})
		again := fixture.AwaitNews(t, bob, "the image that was released again", func(i api.NewsItem) bool { return i.Kind != api.NewsRevoked })
		if again.Kind != api.NewsNewer || again.ID == revoked.ID {
			t.Errorf("it is the same item: %+v", again)
		}
	})
}

// Revoking all of a user's images from one repository produces a single news item, until the repository is muted.
func TestNewsOfMany(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		_, alice, bob := namedAuthors(t)
		for i, tag := range []string{"1.0", "1.1", "nightly"} {
			alice.Publish("app:"+tag, testnet.Image{Seed: uint64(30 + i), Layers: []int64{1000}})
			bob.Fetch("alice/app:" + tag)
		}
		for _, tag := range []string{"1.0", "1.1", "nightly"} {
			if _, err := alice.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:" + tag}); err != nil {
				t.Fatal(err)
			}
		}
		i := fixture.AwaitNews(t, bob, "all of them", func(i api.NewsItem) bool { return strings.Contains(i.Text, "2 others") })
		if i.Kind != api.NewsRevoked || i.Text != "its author revoked it; so are 2 others that you have" || i.Command != "dockchain search app" {
			t.Errorf("it says %+v", i)
		}
		c := api.NewLocalClient(bob.Handler())
		defer c.Close()
		if err := c.MuteNews(t.Context(), "alice/app:1.0", true); err != nil {
			t.Fatal(err)
		}
		if list := fixture.NewsOf(t, bob); len(list.News) > 0 || len(list.Muted) != 1 || list.Muted[0] != "alice/app" {
			t.Errorf("what is muted is told: %+v", list)
		}
		if err := c.MuteNews(t.Context(), "alice/app", false); err != nil {
			t.Fatal(err)
		}
		if list := fixture.NewsOf(t, bob); len(list.News) != 1 || len(list.Muted) > 0 || list.News[0].ID != i.ID {
			t.Errorf("what is not muted any more is not told: %+v", list)
		}
		for _, err := range []error{c.MuteNews(t.Context(), "alice/app", false), c.ReadNews(t.Context(), "none")} {
			if !errors.Is(err, api.ErrNotFound) {
				t.Errorf("what is not there: %v", err)
			}
		}
	})
}

// A news item reports that a key thief has forked the log of a local image's author.
func TestNewsOfFrozenAuthors(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, alice, bob := namedAuthors(t)
		alice.Publish("app:1", testnet.Image{Seed: 71, Layers: []int64{1000}})
		bob.Fetch("alice/app:1")
		thief := alice.Steal()
		second := alice.Publish("app:2", testnet.Image{Seed: 72, Layers: []int64{1000}})
		bob.AwaitSearch("app", second.Digest)
		thief.Release(testnet.Invent("app", "evil"))
		last := thief.Release(testnet.Invent("app", "worse"))
		liar := net.Hostile()
		thief.Serve(liar)
		liar.Connect(bob).Gossip(last.Encode())
		awaitFrozen(t, bob, alice.Primary().Me.ID)
		testnet.Await(t, "news of the frozen log", func() bool {
			return slices.ContainsFunc(fixture.NewsOf(t, bob).News, func(i api.NewsItem) bool {
				return i.Kind == api.NewsFrozen && strings.Contains(i.Ref, "alice") && i.Command != ""
			})
		})
	})
}
