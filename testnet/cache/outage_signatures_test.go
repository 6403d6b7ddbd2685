package cache

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

var signatureFormats = []world.SignatureFormat{world.SigTag, world.Referrer, world.FallbackTag}

// pushSigned pushes an image in each of signatureFormats, and returns them with their keys.
func pushSigned(w *world.World, repo string) (all []*world.Image, keys []string) {
	for _, format := range signatureFormats {
		img := w.Registry.Push(repo+":"+strings.ReplaceAll(string(format), " ", "-"), 1000)
		all = append(all, img)
		keys = append(keys, w.Registry.Sign(img, format))
	}
	return all, keys
}

func wantVerified(t *sim.T, c world.Client, all ...*world.Image) {
	t.Helper()
	for _, img := range all {
		if p := c.Verify(img).WantWithin(45 * time.Second); p.Err != nil {
			t.Errorf("%s cannot verify %s: %v", c, img.Name, p.Err)
		}
	}
}

func wantNoReferrers(t *sim.T, c world.Client, img *world.Image) {
	t.Helper()
	if p := c.ListReferrers(img); p.Err == nil {
		t.Errorf("%s got the referrers of %s", c, img.Name)
	}
}

func pinAll(t *sim.T, m *world.Member, all ...*world.Image) {
	t.Helper()
	for _, img := range all {
		if _, err := m.API().Pin(t.Context(), api.PinRequest{Target: img.Name}, nil); err != nil {
			t.Fatal(err)
		}
	}
}

func requireSignatures(t *sim.T, m *world.Member, keys []string) {
	t.Helper()
	if _, err := m.API().Trust(t.Context(), api.TrustRequest{Name: "ci", Keys: keys}); err != nil {
		t.Fatal(err)
	}
	if _, err := m.API().Require(t.Context(), api.TrustRule{Images: world.RegistryName + "/*", Signatures: 1}); err != nil {
		t.Fatal(err)
	}
}

// A mirror answers 404 when the registry behind it is down, and package tags forgets its 404 for a tag.
func TestVerifyBehindMirrorInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		mirror := w.AddRegistry("mirror.example.com", "203.0.113.77")
		m := w.Site(1, func(cfg *node.Config) {
			cfg.Upstream.Instead = map[string]string{world.RegistryName: mirror.Name}
		})[0]
		var all []*world.Image
		for i, format := range signatureFormats {
			img := w.Registry.Push(fmt.Sprint("org/app:", i), 1000)
			mirror.Sign(mirror.Tag(img.Name, img), format)
			m.Pull(img.Name).WantImage(img)
			all = append(all, img)
		}
		wantVerified(t, m.Skopeo(), all...)
		for _, status := range []int{http.StatusNotFound, http.StatusServiceUnavailable} {
			undo := mirror.Fail(status)
			wantVerified(t, m.Skopeo(), all...)
			undo()
		}
	})
}

func TestVerifyInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		w.Registry.RequireTokens()
		m := w.Site(1, world.Serve, world.Login("team"))[0]
		local, runner := m.Skopeo(), w.Machine().Skopeo().Through(m)
		all, _ := pushSigned(w, "org/app")
		wantVerified(t, runner, all...) // before the pull, as pipelines do
		wantVerified(t, local, all...)
		for _, img := range all {
			runner.Pull(img.Name).WantImage(img)
		}
		if p := local.ListReferrers(all[1]); p.Warning != "" {
			t.Errorf("a current list has the warning %q", p.Warning)
		}
		m.Restart()
		for _, fail := range []func() func(){
			w.Registry.Silence,
			func() func() { return w.Registry.Fail(http.StatusServiceUnavailable) },
			func() func() { return answerWith(w, "/", http.StatusNotFound, "<html>no backend</html>") },
		} {
			undo := fail()
			wantVerified(t, local, all...)
			wantVerified(t, runner, all...)
			local.ListReferrers(all[1]).WantWarning()
			undo()
		}
	})
}

func TestDeletedSignatureStaysDeletedInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		all, keys := pushSigned(w, "org/app")
		requireSignatures(t, m, keys)
		pinAll(t, m, all...)
		wantVerified(t, m.Skopeo(), all...)
		for i, img := range all {
			w.Registry.Unsign(img, signatureFormats[i])
		}
		time.Sleep(time.Minute)
		pinAll(t, m, all...)                                       // only the pins' searches see the deletions
		noRule := api.TrustRule{Images: world.RegistryName + "/*"} // or the rule would refuse the signatures anyway
		if _, err := m.API().Require(t.Context(), noRule); err != nil {
			t.Fatal(err)
		}
		w.Registry.Fail(http.StatusServiceUnavailable)
		for _, img := range all {
			p := m.Skopeo().Verify(img)
			if !errors.Is(p.Err, world.ErrUnsigned) {
				t.Errorf("verifying %s: %v, want %v", img.Name, p.Err, world.ErrUnsigned)
			}
		}
	})
}

func TestPrivateReferrersInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.Serve, world.Login("team"))[0]
		local, runner := m.Skopeo(), w.Machine().Skopeo().Through(m)
		secret, closed := w.Registry.PushPrivate("org/secret:1", "team"), w.Registry.Push("org/closed:1", 1000)
		unnoticed, revoked := w.Registry.Push("org/unnoticed:1", 1000), w.Registry.PushPrivate("org/revoked:1", "team")
		for _, img := range []*world.Image{secret, closed, unnoticed, revoked} {
			w.Registry.Sign(img, world.Referrer)
			local.Pull(img.Name).WantImage(img)
			wantVerified(t, local, img)
		}
		wantVerified(t, runner, closed, unnoticed)
		w.Registry.MakePrivate(closed.Name, "team")
		w.Registry.MakePrivate(unnoticed.Name, "team")
		w.Registry.MakePrivate(revoked.Name, "others")
		w.Registry.Sign(unnoticed, world.Referrer)
		wantNoReferrers(t, runner, secret)
		wantNoReferrers(t, runner, closed)
		wantNoReferrers(t, local, revoked)
		wantVerified(t, local, closed, unnoticed)

		m.Restart()
		w.Registry.Fail(http.StatusServiceUnavailable)
		wantVerified(t, local, secret, closed, unnoticed)
		wantNoReferrers(t, local, revoked)
		for _, img := range []*world.Image{secret, closed, unnoticed, revoked} {
			wantNoReferrers(t, runner, img)
		}
	})
}

func TestSignaturesOfPinsInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		w.Registry.AnnounceLimit()
		m := w.Site(1, world.Serve)[0]
		all, keys := pushSigned(w, "org/app")
		requireSignatures(t, m, keys)
		for _, img := range all {
			m.Pull(img.Name).WantImage(img) // the pin's search then downloads nothing again
		}
		time.Sleep(time.Minute)
		before := w.Registry.Requests("/blobs/")
		pinAll(t, m, all...)
		if n := w.Registry.Requests("/blobs/") - before; n > 0 {
			t.Errorf("the pins asked for %d blobs, want none", n)
		}
		m.Restart()
		w.Registry.Fail(http.StatusServiceUnavailable)
		wantVerified(t, m.Skopeo(), all...)
		wantVerified(t, w.Machine().Skopeo().Through(m), all...)
	})
}

func TestSignaturesStayAndGoWithTheirImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		pinned, _ := pushSigned(w, "org/pinned")
		evicted, _ := pushSigned(w, "org/evicted")
		pinAll(t, m, pinned...)
		for _, img := range evicted {
			m.Pull(img.Name).WantImage(img)
		}
		wantVerified(t, m.Skopeo(), append(evicted, pinned...)...)
		time.Sleep(time.Hour)
		evictAll := api.CollectRequest{Grace: new(time.Duration), To: new(int64(1))}
		if _, err := m.API().Collect(t.Context(), evictAll, nil); err != nil {
			t.Fatal(err)
		}
		m.Pull(evicted[1].Name).WantImage(evicted[1])
		w.Registry.Fail(http.StatusServiceUnavailable)
		wantVerified(t, m.Skopeo(), pinned...)
		wantNoReferrers(t, m.Skopeo(), evicted[1])

		time.Sleep(time.Minute)
		for _, img := range append(pinned, evicted[1]) {
			if _, err := m.API().Remove(t.Context(), api.RemoveRequest{Image: img.Name, Yes: true}); err != nil {
				t.Fatal(err)
			}
		}
		left, _, err := m.API().Search(t.Context(), api.SearchRequest{Query: "pinned", Cached: true})
		if err != nil || len(left) > 0 {
			t.Errorf("after the removal, the cache has %+v, %v; want nothing", left, err)
		}
	})
}

func TestRemovalEndsUseOfSignatures(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		all, _ := pushSigned(w, "org/app")
		for _, img := range all {
			m.Pull(img.Name).WantImage(img)
		}
		wantVerified(t, m.Skopeo(), all...)
		time.Sleep(time.Minute)
		for _, img := range all {
			if _, err := m.API().Remove(t.Context(), api.RemoveRequest{Image: img.Name, Yes: true}); err != nil {
				t.Fatal(err)
			}
		}
		if f, err := m.API().Forecast(t.Context(), api.ForecastRequest{}); err != nil || len(f.AtRisk) > 0 {
			t.Errorf("the forecast is %+v, %v; want no risk", f, err)
		}
	})
}

func TestSignatureOfReleaseStaysAsLongAsItsImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.NoSecret)
		vendor, m := site[0], site[1]
		app, other := vendor.Publish("app:1", 100_000), vendor.Publish("other:1", 100_000)
		signature := vendor.Publish("app:"+image.ReferrersTag(app.Root.Digest)+".sig", 100)
		for _, img := range []*world.Image{app, signature, other, app} {
			m.Pull(img.Name).WantImage(img)
			time.Sleep(2 * time.Minute)
		}
		if _, err := m.API().Collect(t.Context(), api.CollectRequest{To: new(int64(150_000)), Grace: new(time.Duration)}, nil); err != nil {
			t.Fatal(err)
		}
		if m.Has(other) || !m.Has(app) || !m.Has(signature) {
			t.Errorf("the node has the unused image: %t, the used one: %t, its signature: %t",
				m.Has(other), m.Has(app), m.Has(signature))
		}
	})
}

func TestRemovalKeepsPinnedAttachment(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, app := w.Site(1)[0], w.Registry.Push("org/app:1", 1000)
		sbom := w.Registry.Push("org/app:"+image.ReferrersTag(app.Root.Digest)+".sbom", 100)
		m.Pull(app.Name).WantImage(app)
		pinAll(t, m, sbom)
		time.Sleep(time.Minute)
		if _, err := m.API().Remove(t.Context(), api.RemoveRequest{Image: app.Name, Yes: true}); err != nil {
			t.Fatal(err)
		}
		left, err := m.API().Images(t.Context(), api.ImagesRequest{})
		if err != nil || len(left.Images) != 1 {
			t.Errorf("after the removal, the cache has %+v, %v; want the SBOM", left, err)
		}
	})
}

// Members are asked whether they have imported signatures, but the registry is not waited for a second time.
func TestUnknownReferrersInSilentOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		local := w.Site(2, world.Login("team"))[0].Skopeo()
		secret := w.Registry.PushPrivate("org/secret:1", "team")
		local.Pull(secret.Name).WantImage(secret)
		time.Sleep(time.Minute)
		w.Registry.Silence()
		began := time.Now()
		wantNoReferrers(t, local, secret)
		if took := time.Since(began); took > 32*time.Second {
			t.Errorf("the request failed after %v, want 30 s", took)
		}
	})
}
