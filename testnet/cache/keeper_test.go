package cache

import (
	"crypto/rand"
	"slices"
	"strings"
	"testing"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A team is an author's laptop, and the server that follows her.
type team struct {
	t              *sim.T
	w              *world.World
	server, laptop *world.Member
}

func newTeam(t *sim.T, settings ...world.Setting) *team {
	w := world.New(t)
	server := w.Site(1, append(settings, world.NoSecret)...)[0]
	laptop := w.Site(1, world.NoSecret, world.Keeper(server))[0]
	server.Follow(laptop, "app:*")
	return &team{t, w, server, laptop}
}

func (x *team) image(size int64) *world.Image { return x.w.Registry.Push("org/source:1", size) }

func (x *team) publish(m *world.Member, name string, img *world.Image) *world.Publication {
	x.t.Helper()
	p := m.StartPublish(name, img).Wait()
	if p.Err != nil || !x.server.Has(img) {
		x.t.Fatalf("%s is not kept: %v", name, p.Err)
	}
	return p
}

func (x *team) must(_ any, err error) {
	x.t.Helper()
	if err != nil {
		x.t.Fatal(err)
	}
}

func (x *team) wantError(err error, text string) {
	x.t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		x.t.Errorf("got %v, want %q", err, text)
	}
}

func TestKeeperRefusalsComeAtOnce(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t, world.Quota(1_000_000)).alsoWithProofs(0)
		job, blocked := x.w.Job(x.laptop.CIKey()), x.image(100)
		job.LimitLink(100_000)
		x.must(x.server.API().Block(t.Context(), api.BlockRequest{Target: blocked.Root.Digest.String(), Reason: "spam"}))
		for _, c := range []struct {
			prepare func()
			by      *world.Member
			name    string
			image   *world.Image
			want    string
		}{
			{func() {}, job, "app:1", x.image(2_000_000), "the keeper is full"},
			{func() {}, job, "other:1", x.image(500_000), "does not follow you for other:1"},
			{func() {}, job, "app:1", blocked, "has blocked this image"},
			{func() {}, x.w.Site(1, world.Keeper(x.server))[0], "app:1", x.image(100), "does not follow you"},
			{func() {
				x.must(x.laptop.API().RotateKeys(t.Context()))
				x.laptop.CIKey()
			}, job, "app:1", x.image(100), "has replaced this key"},
		} {
			c.prepare()
			time.Sleep(time.Second)
			began := time.Now()
			x.wantError(c.by.StartPublish(c.name, c.image).Wait().Err, c.want)
			if _, err := c.by.Node.Primary().Ledger.Tagged(c.by.Node.Primary().Me.ID, "app", "1"); err == nil || time.Since(began) > time.Second {
				t.Errorf("%s: after %v, the tag has the error %v", c.want, time.Since(began), err)
			}
			if len(x.server.Logged(c.want)) == 0 {
				t.Errorf("%s: the keeper has not logged it", c.want)
			}
		}

		x.server.Stop()
		time.Sleep(time.Second)
		began := time.Now()
		x.wantError(x.laptop.StartPublish("app:1", x.image(100)).Wait().Err, "does not answer")
		if time.Since(began) > 4*time.Second {
			t.Errorf("an absent keeper took %v", time.Since(began))
		}
		p := x.laptop.StartPublish("app:1", x.image(100))
		time.Sleep(time.Second)
		x.server.Start()
		x.must(nil, p.Wait().Err)
	})
}

// startStuck starts a publish of img, and cuts its job off once the keeper has the image but no entry.
func (x *team) startStuck(name string, img *world.Image) (_ *world.Publication, thaw func()) {
	job := x.w.Job(x.laptop.CIKey())
	job.Host.SetLink(simnet.Link{Latency: 200 * time.Millisecond})
	p := job.StartPublish(name, img)
	testnet.Await(x.t, "the upload", func() bool { return x.server.Has(img) })
	return p, job.Freeze()
}

func TestKeeperUploadsAreHiddenAndExpire(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t).alsoWithProofs(0)
		old, img := x.publish(x.laptop, "app:1", x.image(100)), x.w.BuildTar()
		p, _ := x.startStuck("app:1", img)
		p.Cancel()
		p.Wait()
		stranger := x.w.Site(1)[0]
		stranger.Skopeo().Pull(old.Name).WantImage(old.Image)
		if ways := stranger.ProbePeer(x.server, img); len(ways) > 0 {
			t.Errorf("a stranger gets an unsigned upload by %v", ways)
		}
		if got := x.server.Skopeo().PullBlob(old.Name, fixture.LargestBlob(img.Layout)); got.Received() > 0 {
			t.Errorf("the registry serves an unsigned upload: %s", got)
		}
		time.Sleep(15 * time.Minute)
		x.must(x.server.API().Collect(t.Context(), api.CollectRequest{Grace: new(time.Duration)}, nil))
		if x.server.Has(img) || !x.server.Has(old.Image) {
			t.Error("want only the release")
		}
	})
}

func TestKeeperChangeOfKeysStopsRunningJob(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t).alsoWithProofs(0)
		p, thaw := x.startStuck("app:1", x.image(100))
		x.must(x.laptop.API().RotateKeys(t.Context()))
		key := x.laptop.CIKey()
		thaw()
		x.wantError(p.Wait().Err, "has replaced this key")
		x.laptop.Stop()
		x.publish(x.w.Job(key), "app:1", x.image(100))
	})
}

func TestKeeperUnansweredEntryIsNotSignedOver(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.publish(x.laptop, "app:1", x.image(100))
		x.laptop.Host.SetLink(simnet.Link{Latency: 500 * time.Millisecond})
		p := x.laptop.StartPublish("app:2", x.image(100))
		testnet.AwaitNil(t, "the append", func() error {
			_, err := x.server.Node.Primary().Ledger.Tagged(x.laptop.Node.Primary().Me.ID, "app", "2")
			return err
		})
		p.Cancel()
		x.wantError(p.Wait().Err, "may have stored")
		x.laptop.Kill()
		x.server.Kill()
		x.laptop.Start()
		revoke := api.RevokeRequest{Target: "me/app:1", Way: api.Way{Keeper: "none"}}
		_, err := x.laptop.API().Revoke(t.Context(), revoke)
		x.wantError(err, "without confirming it")

		x.server.Start()
		if again := x.publish(x.laptop, "app:2", p.Image); !again.Existed {
			t.Error("the release was signed twice")
		}
		x.server.Stop()
		x.must(x.laptop.API().Revoke(t.Context(), revoke))
		x.server.Start()
		x.publish(x.laptop, "app:3", x.image(100))
	})
}

// uploadedBytes publishes img on a new job.
func (x *team) uploadedBytes(name string, img *world.Image) (n int64) {
	req := api.PublishRequest{Source: "oci:" + img.Dir, As: "me/" + name}
	x.must(x.w.Job(x.laptop.CIKey()).API().Publish(x.t.Context(), req, func(p api.Progress) {
		if p.Step == "upload" {
			n = max(n, p.Total)
		}
	}))
	return n
}

func TestKeeperUploadSendsOnlyChanges(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t).alsoWithProofs(0)
		data := make([]byte, 4<<20)
		_, _ = rand.Read(data)
		next := func() *world.Image {
			data[2<<20]++
			layer := testnet.Blob{MediaType: ocispec.MediaTypeImageLayer, Data: slices.Clone(data)}
			return x.w.Load(testnet.Image{Blobs: []testnet.Blob{layer}}.Lay(t))
		}
		first, second, third := next(), next(), next()
		got := []int64{x.uploadedBytes("app:1", first), x.uploadedBytes("app:2", second), x.uploadedBytes("app:same", second)}
		if got[0] < 4<<20 || got[1] > 300_000 || got[2] > 0 {
			t.Errorf("uploaded %v bytes, want all, few and none", got)
		}
		x.server.Corrupt(fixture.LargestBlob(first.Layout))
		x.server.Corrupt(fixture.LargestBlob(second.Layout))
		x.uploadedBytes("app:3", third)
		x.server.Skopeo().Pull(x.laptop.Author() + "/app:3").WantImage(third)
	})
}

func TestKeeperPrivateLayerMustBeUploaded(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t, world.Login("bob")).alsoWithProofs(0)
		secret := x.w.Registry.PushPrivate("org/secret:1", "bob")
		x.server.Pull(secret.Name).WantImage(secret)
		if got := x.uploadedBytes("app:1", secret); got < secret.Size() {
			t.Errorf("the keeper took the word of a job for %d private bytes", secret.Size()-got)
		}
	})
}

func TestKeeperGivesReceipt(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.must(x.server.API().Pin(t.Context(), api.PinRequest{Target: x.laptop.Author() + "/tool:*", Follow: true, Keep: 1}, nil))
		x.publish(x.laptop, "tool:1", x.image(100))
		p := x.publish(x.laptop, "tool:2", x.image(100))
		if p.Displaced != "tool:1" || !strings.Contains(p.Magnet, x.server.Node.Primary().Host.ID().String()) {
			t.Errorf("got %+v", p.Published)
		}
		x.laptop.Stop()
		x.server.Kill()
		x.server.Start()
		stranger := x.w.Site(1, func(cfg *node.Config) { cfg.Bootstrap = nil })[0]
		x.must(stranger.API().Fetch(t.Context(), api.FetchRequest{Target: p.Magnet}, nil))
		x.must(stranger.API().Readme(t.Context(), p.Name))
	})
}
