package scenarios

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/config"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// All members know an image by the same name. A removed member's earlier releases stay, but later ones are rejected,
// even if relayed by a member that missed the removal.
func TestPrivateNamesAndRemoval(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t)
		invitation := c.invite(api.InviteRequest{Name: "Bob"})
		bob, carol := c.join(invitation), c.hire("carol")
		first, late := smallImage(t, 4601), smallImage(t, 4602)
		pub := bob.PublishLayout("app:1", first)
		if !strings.Contains(pub.Magnet, "&x.net=acme&") || strings.Contains(pub.Magnet, "x.pe") || strings.Contains(pub.Magnet, "&tr=") {
			t.Errorf("the link is %s", pub.Magnet)
		}
		c.alice.AwaitSearch("app", pub.Digest)
		carol.AwaitSearch("app", pub.Digest)
		pullLayout(t, c.alice.Addresses().Registry, "acme/bob/app", "1", first)
		pullLayout(t, carol.Addresses().Registry, "bob/app", "1", first)
		pullLayout(t, bob.Addresses().Registry, "acme/bob/app", "1", first)

		desk := c.join(invitation, func(cfg *node.Config) { cfg.Now = func() time.Time { return time.Now().Add(time.Minute) } })
		second := desk.Publish("app:1", testnet.Image{Seed: 4603, Layers: []int64{100}})
		c.alice.AwaitSearch("app", second.Digest)
		if got := c.alice.Fetch("bob-" + second.Author[len(second.Author)-8:] + "/app:1"); got.Digest != second.Digest {
			t.Errorf("bob's second machine published %s, not %s", second.Digest, got.Digest)
		}
		if got := c.alice.Fetch("bob/app:1"); got.Digest != pub.Digest {
			t.Errorf("bob/app:1 has become %s", got.Digest)
		}
		desk.Stop()

		carol.Connect(bob)
		c.Cut(c.alice, carol)
		c.Cut(c.alice, bob)
		c.remove("bob")
		carol.AwaitSearch("app", bob.PublishLayout("app:2", late).Digest)
		c.Heal(c.alice, carol)
		fixture.AwaitMember(t, clientOf(carol), "bob", "removed")
		testnet.Await(t, "carol to cut bob off", func() bool { return !slices.Contains(carol.Members(), bob.ID()) })
		testnet.Await(t, "alice to refuse bob's new entry", func() bool { return c.alice.Log("bob was removed from acme") })
		if c.alice.Finds("app", late.Root.Digest.String()) {
			t.Error("alice took in what bob released after his removal")
		}
		fixture.AwaitMembership(t, clientOf(bob), "refused or removed", "bob was removed from acme")
		_, err := fixture.TryPublish(t, clientOf(bob), "me/app:3", late)
		fixture.WantRefusal(t, "bob publishes", err, api.ErrNotMember, "bob was removed")

		dave := c.hire("dave")
		dave.AwaitSearch("app", pub.Digest)
		pullLayout(t, dave.Addresses().Registry, "acme/bob/app", "1", first)
		if err := clientOf(dave).SetAlias(t.Context(), api.Alias{Name: "bob", Author: second.Author}); err != nil {
			t.Fatal(err)
		}
		dave.AwaitSearch("app", second.Digest)
		if got := dave.Fetch("bob/app:1"); got.Digest != second.Digest {
			t.Errorf("with an alias of dave's own, bob/app:1 is %s", got.Digest)
		}
	})
}

func TestPrivateRemovalWhileImagesFlow(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t, func(cfg *node.Config) { cfg.UploadLimit = 2 << 20 })
		bob, carol := c.hire("bob"), c.hire("carol")
		pub := c.alice.Publish("app:1", testnet.Image{Seed: 4604, Layers: []int64{16 << 20}})
		ofCarol := carol.FetchLater(pub.Magnet, "")
		remove := sync.OnceFunc(func() { c.remove("bob") })
		_, err := clientOf(bob).Fetch(t.Context(), api.FetchRequest{Target: pub.Magnet}, func(p api.Progress) {
			if p.Done > 200_000 {
				remove()
			}
		})
		if err == nil {
			t.Error("bob got all of the image after his removal")
		}
		if got, err := ofCarol(); err != nil || got.Digest != pub.Digest {
			t.Errorf("carol fetched %s: %v", got.Digest, err)
		}
	})
}

// While the founder is offline, a node with a week-old member list admits a new member and learns of a removal from
// it. Their clocks differ by a day.
func TestPrivateOldListAndClocks(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		var away atomic.Int64
		clock := func(off time.Duration) func(*node.Config) {
			return func(cfg *node.Config) {
				cfg.Now = func() time.Time { return time.Now().Add(off + time.Duration(away.Load())) }
			}
		}
		c := newCompany(t, clock(0))
		bob, carol := c.hire("bob", clock(-24*time.Hour)), c.hire("carol")
		fixture.AwaitMember(t, clientOf(bob), "carol", "member")
		pub := bob.Publish("app:1", testnet.Image{Seed: 4605, Layers: []int64{1000}})
		bob.Stop()
		away.Store(int64(7 * 24 * time.Hour))
		c.remove("carol")
		dave := c.hire("dave", clock(24*time.Hour))
		forErin := c.invite(api.InviteRequest{Name: "erin", At: []string{dave.Addr()}})
		fixture.AwaitMember(t, clientOf(dave), "erin", "member")
		c.alice.Stop()

		dave.Connect(bob.Start())
		fixture.AwaitMember(t, clientOf(bob), "carol", "removed")
		if err := carol.Primary().Peers.Connect(t.Context(), bob.Addr()); err == nil {
			testnet.Await(t, "bob to cut carol off", func() bool { return !slices.Contains(bob.Members(), carol.ID()) })
		}
		erin := c.join(forErin)
		erin.AwaitSearch("app", pub.Digest)
		if got := erin.Fetch("bob/app:1"); got.Digest != pub.Digest {
			t.Errorf("erin fetched %s", got.Digest)
		}
	})
}

func TestPrivateReadOnlyAndExpiry(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		var later atomic.Int64
		c := newCompany(t, func(cfg *node.Config) {
			cfg.Now = func() time.Time { return time.Now().Add(time.Duration(later.Load())) }
		})
		invitation := c.invite(api.InviteRequest{Name: "ci", ReadOnly: true, Until: time.Now().Add(time.Hour)})
		ci, bob := c.join(invitation), c.hire("bob")
		pub := bob.Publish("app:1", testnet.Image{Seed: 4606, Layers: []int64{200_000}})
		ci.Fetch(pub.Magnet)
		bob.Stop()
		if got := c.alice.Fetch(pub.Magnet); got.Sources[ci.ID().String()] == 0 {
			t.Errorf("a read-only member gives too, but the bytes came from %v", got.Sources)
		}
		_, err := fixture.TryPublish(t, clientOf(ci), "me/app:1", smallImage(t, 4607))
		fixture.WantRefusal(t, "ci publishes", err, api.ErrReadOnlyMember, "ci may only read")
		_, err = clientOf(ci).Invite(t.Context(), "acme", api.InviteRequest{Name: "mallory"})
		fixture.WantRefusal(t, "ci invites", err, api.ErrNotFounder, "alice")

		later.Store(int64(2 * time.Hour))
		testnet.Await(t, "alice to cut ci off", func() bool { return !slices.Contains(c.alice.Members(), ci.ID()) })
		fixture.AwaitMembership(t, clientOf(ci), "expired", "expired on")
		_, err = clientOf(ci).AddNetwork(t.Context(), api.NetworkRequest{Invitation: invitation})
		fixture.WantRefusal(t, "joining too late", err, api.ErrNotMember, "expired on")

		again, err := clientOf(ci).AddNetwork(t.Context(), api.NetworkRequest{Invitation: c.invite(api.InviteRequest{Name: "ci"})})
		if err != nil || !again.Existed || again.State != "member" || again.May != "publish" {
			t.Fatalf("with a new invitation: %+v, %v", again, err)
		}
		c.alice.AwaitSearch("tool", ci.Publish("tool:1", testnet.Image{Seed: 4608, Layers: []int64{100}}).Digest)
		c.alice.Fetch("ci/tool:1")
	})
}

// A rejected invitation writes nothing to an empty data directory.
func TestPrivateRefusedInvitations(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t)
		good, removed := c.invite(api.InviteRequest{Name: "bob"}), c.invite(api.InviteRequest{Name: "carol"})
		c.remove("carol")
		for name, test := range map[string]struct {
			change func(*node.Config)
			want   error
			text   string
		}{
			"cut":        {func(cfg *node.Config) { cfg.Invitation = good[:len(good)-20] }, api.ErrBadInvitation, "its end is missing"},
			"removed":    {func(cfg *node.Config) { cfg.Invitation = removed }, api.ErrNotMember, "carol was removed from acme"},
			"bittorrent": {func(cfg *node.Config) { cfg.BitTorrent = "127.0.0.1:0" }, config.ErrClosedDoor, "--bittorrent"},
			"mainline":   {func(cfg *node.Config) { cfg.MainlineDHT = true }, config.ErrClosedDoor, "--mainline-dht"},
			"tracker":    {func(cfg *node.Config) { cfg.Trackers = []string{"http://127.0.0.1:1/announce"} }, config.ErrClosedDoor, "--tracker"},
			"guests":     {func(cfg *node.Config) { cfg.Guests.Name = "images.example.org" }, config.ErrClosedDoor, "--guests"},
			"web seed":   {func(cfg *node.Config) { cfg.WebSeeds = []string{"http://127.0.0.1:1/"} }, config.ErrClosedDoor, "--web-seed"},
			"discovery":  {func(cfg *node.Config) { cfg.LocalDiscovery = true }, config.ErrClosedDoor, "--local-discovery"},
		} {
			cfg := node.Loopback(testnet.Home(t))
			cfg.Sockets, cfg.BitTorrent, cfg.Invitation = t.Host, "", good
			test.change(&cfg)
			n, err := node.New(cfg, slog.New(slog.DiscardHandler))
			if err == nil {
				_ = n.Close()
			}
			fixture.WantRefusal(t, name, err, test.want, test.text)
			if _, err := os.Stat(cfg.Home); err == nil {
				t.Errorf("%s: the data directory was made", name)
			}
		}
		_, err := clientOf(c.alice).Invite(t.Context(), "acme", api.InviteRequest{Name: "bob"})
		fixture.WantRefusal(t, "a second bob", err, api.ErrMemberExists, "bob")
		_, err = clientOf(c.alice).RemoveMember(t.Context(), "acme", api.RemoveMemberRequest{Name: "alice"})
		fixture.WantRefusal(t, "removing the founder", err, api.ErrBadRequest, "founded")
		_, err = clientOf(c.alice).RemoveMember(t.Context(), "acme", api.RemoveMemberRequest{Name: "carol"})
		fixture.WantRefusal(t, "removing twice", err, api.ErrNoMember, "carol")
	})
}

// A backup includes the network's secret and key. Earlier releases refuse the data format, so it is never opened as a
// public network.
func TestPrivateBackupAndFormat(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t)
		bob := c.hire("bob")
		var archive bytes.Buffer
		if err := c.alice.Node.Primary().Backup(t.Context(), &archive, api.NoImages); err != nil {
			t.Fatal(err)
		}
		c.alice.Stop()
		if err := os.RemoveAll(c.alice.Home()); err != nil {
			t.Fatal(err)
		}
		if s, err := datadir.Restore(t.Context(), &archive, c.alice.Home(), true, slog.New(slog.DiscardHandler)); err != nil || s.Data != 2 {
			t.Fatalf("restoring data of format %d: %v", s.Data, err)
		}
		c.alice.Start().Connect(bob)
		c.hire("carol")
		fixture.AwaitMember(t, clientOf(bob), "carol", "member")

		bob.Stop()
		for _, n := range []*testnet.Node{c.alice, bob} {
			if format, err := os.ReadFile(filepath.Join(n.Home(), "db", "format")); string(format) != "2\n" {
				t.Errorf("%s has the format %q: %v", n, format, err)
			}
			if info, err := os.Stat(filepath.Join(n.Home(), "invitation")); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("the invitation of %s: %v, %v", n, info, err)
			}
		}
		if err := os.Remove(filepath.Join(bob.Home(), "invitation")); err != nil {
			t.Fatal(err)
		}
		_, err := node.OpenOffline(node.Config{Home: bob.Home()}, slog.New(slog.DiscardHandler))
		fixture.WantRefusal(t, "opening without the invitation", err, api.ErrBadInvitation, "belongs to a private network")
	})
}

// A site within a private network needs no separate secret.
func TestPrivateSite(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t, func(cfg *node.Config) { cfg.Site.Name = "berlin" })
		c.hire("bob")
		c.hire("carol", func(cfg *node.Config) { cfg.Site.Name = "paris" })
		testnet.Await(t, "berlin to have two machines", func() bool {
			all, err := clientOf(c.alice).SiteMembers(t.Context())
			return err == nil && len(all) == 2
		})
	})
}

func TestPrivateNodeWarnsOfOutsideWitness(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		outside := testnet.New(t, 1).Start().Node(0)
		w, err := clientOf(outside).WitnessStatus(t.Context(), api.CosignedRequest{})
		if err != nil {
			t.Fatal(err)
		}
		policy := filepath.Join(t.TempDir(), "policy")
		if err := os.WriteFile(policy, []byte("witness w "+w.Key+" http://"+outside.Addresses().API+"/witness/\nquorum none\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if c := newCompany(t, func(cfg *node.Config) { cfg.Policy = policy }); !c.alice.Log("a witness outside the private network sees") {
			t.Error("there is no warning")
		}
	})
}

// A runner with an empty disk pulls by a member's name as soon as its registry answers.
func TestPrivatePullAtOnce(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t)
		image := smallImage(t, 4609)
		c.alice.AwaitSearch("app", c.hire("bob").PublishLayout("app:1", image).Digest)
		invitation := c.invite(api.InviteRequest{Name: "ci", ReadOnly: true})
		runner := c.add(func(cfg *node.Config) { cfg.Invitation = invitation })
		pullLayout(t, runner.Addresses().Registry, "acme/bob/app", "1", image)
	})
}
