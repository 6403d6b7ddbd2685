package scenarios

import (
	"bytes"
	"compress/gzip"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// One registry serves the public network and two private ones, also after a restart.
func TestSecondaryNetworks(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t)
		bob := c.add(nil)
		ofAlice, ofBob, public := smallImage(t, 4611), smallImage(t, 4612), smallImage(t, 4613)
		c.alice.PublishLayout("app:1", ofAlice)
		pushLayout(t, bob.Addresses().Registry, "acme/old", "1", public)
		invitation := c.invite(api.InviteRequest{Name: "bob"})
		_, err := clientOf(bob).AddNetwork(t.Context(), api.NetworkRequest{Invitation: invitation})
		fixture.WantRefusal(t, "a name that a repository has", err, api.ErrNetworkTaken, "acme/old")
		if _, err := os.Stat(filepath.Join(bob.Home(), "networks")); err == nil {
			t.Error("a refusal left files")
		}
		joined := fixture.AddNetwork(t, clientOf(bob), api.NetworkRequest{Invitation: invitation, Name: "work"})
		if joined.Name != "work" || joined.Network.Network != "acme" || joined.State != "member" || !joined.Met {
			t.Errorf("joined %+v", joined)
		}
		fixture.AddNetwork(t, clientOf(bob), api.NetworkRequest{Name: "home"})
		_, err = clientOf(bob).AddNetwork(t.Context(), api.NetworkRequest{Name: "home"})
		fixture.WantRefusal(t, "founding twice", err, api.ErrNetworkTaken, "home")
		fixture.WantRefusal(t, "an alias like a network", clientOf(bob).SetAlias(t.Context(), api.Alias{Name: "home", Author: joined.Founder, Force: true}), api.ErrBadRequest, "networks")
		pushLayout(t, bob.Addresses().Registry, "home/me/app", "1", ofBob)
		bob.PublishLayout("app:1", public)

		for range 2 {
			registry := bob.Addresses().Registry
			pullLayout(t, registry, "work/alice/app", "1", ofAlice)
			pullLayout(t, registry, "home/me/app", "1", ofBob)
			pullLayout(t, registry, "me/app", "1", public)
			if list, _ := fixture.Get(t, "http://"+registry+"/v2/_catalog"); strings.Contains(string(list), "home") || strings.Contains(string(list), "alice") {
				t.Errorf("the public network lists %s", list)
			}
			bob.Restart()
		}
		if all, err := clientOf(bob).Networks(t.Context()); err != nil || len(all) != 3 || all[2].Listens[0] != joined.Listens[0] {
			t.Errorf("after a restart the networks are %+v, and work listened on %v: %v", all, joined.Listens, err)
		}

		if _, err := clientOf(bob).Leave(t.Context(), api.LeaveRequest{Name: "work"}); err != nil {
			t.Fatal(err)
		}
		bob.Restart()
		testnet.Await(t, "bob to be gone", func() bool { return len(c.alice.Members()) == 0 })
		pullLayout(t, bob.Addresses().Registry, "work/alice/app", "1", ofAlice)
		if back := fixture.AddNetwork(t, clientOf(bob), api.NetworkRequest{Invitation: invitation}); back.Name != "work" || back.State != "member" {
			t.Errorf("bob came back as %+v", back)
		}
		_, err = clientOf(bob).Leave(t.Context(), api.LeaveRequest{Name: "home", Remove: true})
		fixture.WantRefusal(t, "the founder leaves", err, api.ErrBadRequest, "--force")
		if _, err := clientOf(bob).Leave(t.Context(), api.LeaveRequest{Name: "work", Remove: true}); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(datadir.SecondaryHome(bob.Home(), "work")); err == nil {
			t.Error("the data of work is still there")
		}
		if status, _ := askRegistry(t, bob, "work/alice/app:1"); status != http.StatusNotFound {
			t.Errorf("after leaving, a pull gets %d", status)
		}
		_, err = clientOf(bob).In("work").Status(t.Context())
		fixture.WantRefusal(t, "asking a network that was left", err, api.ErrNoNetwork, "work")
	})
}

func TestFirstNetworkIsLeft(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t)
		bob := c.hire("bob")
		bob.Fetch(c.alice.Publish("app:1", testnet.Image{Seed: 4614, Layers: []int64{1000}}).Magnet)
		if _, err := clientOf(bob).Leave(t.Context(), api.LeaveRequest{Name: "acme", Remove: true}); err != nil {
			t.Fatal(err)
		}
		testnet.Await(t, "bob to be gone", func() bool { return len(c.alice.Members()) == 0 })
		if here, err := clientOf(bob.Restart()).Images(t.Context(), api.ImagesRequest{}); err != nil || len(here.Images) > 0 {
			t.Errorf("bob still has %+v: %v", here.Images, err)
		}
		fixture.AwaitMembership(t, clientOf(bob), "left", "")
	})
}

// A layer that is known only from a private network is not published, pushed out or shared, whatever it is called.
func TestThreatPrivateImageLeavesByPublishing(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		public, acme := clientOf(n), clientOf(n).In("acme")
		fixture.AddNetwork(t, public, api.NetworkRequest{Name: "acme"})
		base, secret := testnet.Blob{MediaType: "application/vnd.oci.image.layer.v1.tar", Data: []byte("a public base")}, testnet.Blob{MediaType: "application/vnd.oci.image.layer.v1.tar", Data: []byte("a secret")}
		image := func(title string, layers ...testnet.Blob) *testnet.Layout {
			return testnet.Image{Title: title, Blobs: layers}.Lay(t)
		}
		n.PublishLayout("base:1", image("base", base))
		inside, err := fixture.TryPublish(t, acme, "acme/me/app:1", image("app", base, secret))
		if err != nil {
			t.Fatal(err)
		}
		n.PublishLayout("tool:1", image("tool", base))
		if _, err := acme.Remove(t.Context(), api.RemoveRequest{Image: inside.Ref, Yes: true}); err != nil {
			t.Fatal(err)
		}
		public = clientOf(n.Restart())

		var packed bytes.Buffer
		z := gzip.NewWriter(&packed)
		if _, err := z.Write(secret.Data); err != nil || z.Close() != nil {
			t.Fatal("the layer cannot be packed", err)
		}
		repacked := testnet.Blob{MediaType: secret.MediaType + "+gzip", Data: packed.Bytes(), DiffID: digest.FromBytes(secret.Data)}
		for _, layer := range []testnet.Blob{secret, repacked} {
			_, err = fixture.TryPublish(t, public, "me/copy:1", image("copy", base, layer))
			fixture.WantRefusal(t, "publishing", err, api.ErrFromPrivate, "layer 2, "+digest.FromBytes(layer.Data).String()+", is known here only from acme")
		}
		yes := true
		if _, err := public.SetRepo(t.Context(), "me/pushed", api.RepositorySettings{PublishOnPush: &yes}); err != nil {
			t.Fatal(err)
		}
		pushLayout(t, n.Addresses().Registry, "me/pushed", "1", image("pushed", secret))
		testnet.Await(t, "publish-on-push to be refused", func() bool { return n.Log("is known here only from acme") })

		inner := testnet.New(t, 1).Start().Node(0).Addresses().Registry
		pushLayout(t, inner, "team/app", "1", image("shared", secret))
		_, err = public.Share(t.Context(), api.ShareRequest{Name: inner + "/team/app:1"}, nil)
		fixture.WantRefusal(t, "sharing", err, api.ErrFromPrivate, "acme")
		if got := len(n.Search("")); got != 2 {
			t.Errorf("the public network has %d releases, want base and tool", got)
		}
		if _, err := public.Publish(t.Context(), api.PublishRequest{Source: "oci:" + image("meant", secret).Dir, As: "me/meant:1", FromPrivate: true}, nil); err != nil {
			t.Error(err)
		}
	})
}

// A public node that mirrors a private node's registry does not share those images with LAN peers.
func TestThreatPrivateImageLeavesByAMirror(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t)
		secret, open := smallImage(t, 4615), smallImage(t, 4616)
		c.alice.PublishLayout("app:1", secret)
		plain := testnet.New(t, 1).Start().Node(0)
		plain.PublishLayout("app:1", open)
		nodes := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) {
			cfg.Upstream.Instead = map[string]string{"acme.example": "http://" + c.alice.Addresses().Registry, "open.example": "http://" + plain.Addresses().Registry}
		}).Start().Connect().AwaitPeers(1)
		front, neighbour := nodes.Node(0), nodes.Node(1)
		pullLayout(t, front.Addresses().Registry, "acme.example/me/app", "1", secret)
		pullLayout(t, front.Addresses().Registry, "open.example/me/app", "1", open)
		_, err := clientOf(front).Share(t.Context(), api.ShareRequest{Name: "acme.example/me/app:1"}, nil)
		fixture.WantRefusal(t, "sharing", err, api.ErrNotOpen, "")
		c.alice.Stop()
		plain.Stop()
		pullLayout(t, neighbour.Addresses().Registry, "open.example/me/app", open.Root.Digest.String(), open)
		for d := range secret.Blobs {
			kind := "blobs"
			if d == secret.Root.Digest {
				kind = "manifests"
			}
			if _, status := fixture.Get(t, "http://"+neighbour.Addresses().Registry+"/v2/acme.example/me/app/"+kind+"/"+d.String()); status == http.StatusOK {
				t.Errorf("the neighbour got %s", d)
			}
		}
	})
}

// A secondary network still reaches its members if another program has taken its port.
func TestSecondaryPortIsTaken(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t)
		image := smallImage(t, 4617)
		c.alice.PublishLayout("app:1", image)
		bob := c.add(nil)
		joined := fixture.AddNetwork(t, clientOf(bob), api.NetworkRequest{Invitation: c.invite(api.InviteRequest{Name: "bob"})})
		bob.Stop()
		l, err := t.Host.Listen(net.ListenConfig{}, "tcp", "127.0.0.1:"+strings.Split(joined.Listens[0], "/")[4])
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		pullLayout(t, bob.Start().Addresses().Registry, "acme/alice/app", "1", image)
		if !bob.Log("a network's port is taken") {
			t.Error("there is no warning")
		}
	})
}
