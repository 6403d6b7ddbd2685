package cache

import (
	"bytes"
	"errors"
	"net"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestKeeperLaterJobsBuildOnARelease(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t).alsoWithProofs(2)
		x.server.Follow(x.laptop, "*:v*")
		rc, key := x.publish(x.laptop, "app:rc", x.image(300_000)), x.laptop.CIKey()
		slow, fast := x.w.Job(key), x.w.Job(key)
		slow.LimitLink(20_000)
		sbom := slow.StartAttach("app:rc", rc.Image, "sbom", 400_000)
		time.Sleep(10 * time.Second)
		x.must(nil, fast.StartAttach("app:rc", rc.Image, "signature", 100).Wait().Err)
		x.must(nil, fast.StartPromote("app:rc", "app:1", rc.Image).Wait().Err)
		next := x.publish(x.laptop, "app:rc", x.image(100))
		x.must(nil, sbom.Wait().Err)
		x.server.Skopeo().Pull(next.Name).WantImage(next.Image)

		promoted := fast.StartPromote("app:1", "prod:v1", rc.Image).Wait()
		x.server.Skopeo().Pull(promoted.Name).WantImage(rc.Image)
		for _, img := range []*world.Image{rc.Image, promoted.Image} {
			if got := x.server.Referrers(img); !slices.Equal(got, []string{"sbom", "signature"}) {
				t.Errorf("%s has the referrers %v", img.Name, got)
			}
		}
		if slow.Has(rc.Image) || fast.Has(rc.Image) {
			t.Error("a job has fetched the layers")
		}
		x.must(x.laptop.API().Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1"}))
		x.wantError(fast.StartPromote("app:1", "app:2", rc.Image).Wait().Err, "a revoked release cannot be a source")
	})
}

func TestKeeperKeepsReplacedReleases(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 200_000
		x := newTeam(t, world.Quota(7*size+size/2))
		var old []*world.Image
		for range 7 {
			old = append(old, x.publish(x.laptop, "app:1", x.image(size)).Image)
			time.Sleep(time.Second)
		}
		other := x.w.Site(1, world.NoSecret)[0]
		release, upstream := other.Publish("game:1", size), x.w.Registry.Push("org/other:1", size)
		pinned, pushed := x.w.Registry.Push("org/pinned:1", size), x.image(size)
		server, ctx := x.server.API(), t.Context()
		for gone, step := range []func(){
			func() {
				time.Sleep(10 * time.Minute)
				x.server.Pull(release.Name).WantImage(release)
				x.server.Pull(upstream.Name).WantImage(upstream)
				time.Sleep(5 * time.Minute) // for completion
			},
			func() {
				if got := x.publish(x.laptop, "app:2", x.image(size)).Displaced; got != "app:1@"+old[0].Root.Digest.String() {
					t.Errorf("publish names %q", got)
				}
			},
			func() { x.must(server.Pin(ctx, api.PinRequest{Target: pinned.Name}, nil)) },
			func() { x.server.Push("local/app:1", pushed) },
			func() {
				x.must(server.Fetch(ctx, api.FetchRequest{Target: release.Name}, nil))
				time.Sleep(time.Second)
				x.publish(x.laptop, "app:3", x.image(size)) // it displaces the fetched one
			},
			func() { x.must(server.Collect(ctx, api.CollectRequest{To: new(int64(7 * size))}, nil)) },
		} {
			step()
			for i, img := range old {
				if has := x.server.Has(img); has != (i >= gone) {
					t.Fatalf("after step %d, the keeper has image %d: %v", gone, i, has)
				}
			}
			time.Sleep(time.Second)
		}
	})
}

func TestKeeperTakesCommonLayerOnce(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 1_000_000
		x := newTeam(t, world.Quota(size*3/2)).alsoWithProofs(0)
		img, key := x.image(size), x.laptop.CIKey()
		frozen, job := x.w.Job(key), x.w.Job(key)
		for _, m := range []*world.Member{frozen, job, x.laptop} {
			m.LimitLink(size / 5)
		}
		first := frozen.StartPublish("app:0", img)
		time.Sleep(2 * time.Second)
		thaw, began := frozen.Freeze(), time.Now()
		a, b := job.StartPublish("app:1", img), x.laptop.StartPublish("app:2", img)
		x.must(nil, errors.Join(a.Wait().Err, b.Wait().Err))
		if took := time.Since(began); took > 20*time.Second {
			t.Errorf("a frozen job has held up the others for %v", took)
		}
		thaw()
		x.must(nil, first.Wait().Err)
	})
}

func TestKeeperHasPushBeforeItSucceeds(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		job, img := x.w.Job(x.laptop.CIKey()), x.image(1_000_000)
		x.must(job.API().SetRepo(t.Context(), "me/app", api.RepositorySettings{PublishOnPush: new(true)}))
		job.LimitLink(10_000)
		job.Push("me/app:1", img)
		if !x.server.Has(img) {
			t.Error("the push has succeeded before the upload")
		}

		// Like containerd 2.3, this client skips a manifest that exists, and waits 30 seconds for a response.
		client := &http.Client{Transport: &http.Transport{
			DialContext: sockets.DialFunc(job.Host, net.Dialer{}), ResponseHeaderTimeout: 30 * time.Second, DisableKeepAlives: true,
		}}
		push := func(img *world.Image) (status int) {
			body, err := os.ReadFile(img.Path(img.Root.Digest))
			x.must(nil, err)
			for _, method := range []string{http.MethodHead, http.MethodPut} {
				req, _ := http.NewRequest(method, "http://127.0.0.1:5000/v2/me/app/manifests/2", bytes.NewReader(body))
				req.Header = http.Header{"Content-Type": {img.Root.MediaType}, "User-Agent": {"containerd/2.3"}}
				res, err := client.Do(req)
				x.must(nil, err)
				x.must(nil, res.Body.Close())
				if status = res.StatusCode; res.Header.Get("Docker-Content-Digest") == img.Root.Digest.String() {
					break
				}
			}
			return status
		}
		next := x.image(1_000_000)
		job.Push("me/app@"+next.Root.Digest.String(), next)
		x.server.Stop()
		got := []int{push(next), push(next)}
		x.server.Start()
		newer := x.publish(x.laptop, "app:2", x.image(100))
		time.Sleep(5 * time.Minute)
		job.Skopeo().Pull("me/app:2").WantImage(newer.Image)
		got = append(got, push(next), push(next))
		x.publish(x.laptop, "app:2", x.image(100))
		time.Sleep(5 * time.Second)
		got = append(got, push(next))
		x.must(job.API().Revoke(t.Context(), api.RevokeRequest{Target: "me/app:2"}))
		if got = append(got, push(next)); !slices.Equal(got, []int{403, 403, 201, 200, 201, 201}) {
			t.Errorf("got the statuses %v", got)
		}
		job.Kill()
		x.server.Skopeo().Pull(x.laptop.Author() + "/app:2").WantImage(next)
	})
}
