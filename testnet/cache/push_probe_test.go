package cache

import (
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/v1/remote"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// headDigest returns the digest that a HEAD request names for the laptop's me/app:TAG, which must exist.
func (x *team) headDigest(tag, accept string) string {
	x.t.Helper()
	req, err := http.NewRequest(http.MethodHead, "http://127.0.0.1:5000/v2/me/app/manifests/"+tag, nil)
	x.must(nil, err)
	req.Header.Set("Accept", accept)
	res, err := (&http.Transport{DialContext: sockets.DialFunc(x.laptop.Host, net.Dialer{}), DisableKeepAlives: true}).RoundTrip(req)
	x.must(nil, err)
	x.must(nil, res.Body.Close())
	if res.StatusCode != http.StatusOK {
		x.t.Errorf("HEAD of %s got %s, want 200", tag, res.Status)
	}
	return res.Header.Get("Docker-Content-Digest")
}

// wantSkip checks whether containerd would skip its push of img to that tag.
func (x *team) wantSkip(want bool, tag string, img *world.Image) {
	x.t.Helper()
	if skips := x.headDigest(tag, acceptToPush) == img.Root.Digest.String(); skips != want {
		x.t.Errorf("the probe for %s skips the push: %t, want %t", tag, skips, want)
	}
}

func TestRepeatedPushIsPublished(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		img, private := x.laptop.Push("me/app:1", x.image(100)), x.laptop.Push("me/app:private", x.image(100))
		x.publishing(x.laptop, "app")
		x.wantSkip(false, "1", img)
		x.laptop.Pull(private.Name).WantImage(private)
		app := x.craneAt(x.laptop, "me/app")
		x.must(remote.Head(app.repo.Tag("private"), app.options...)) // as crane copy --no-clobber asks
		if got := x.headDigest("private", ocispec.MediaTypeImageManifest); got != private.Root.Digest.String() {
			t.Errorf("HEAD with one media type names the digest %q, want %s", got, private.Root.Digest)
		}

		x.server.Stop()
		began := time.Now()
		x.laptop.Push("me/app:1", img)
		if took := time.Since(began); took > time.Second {
			t.Errorf("the push has waited %v for the keeper", took)
		}
		x.wantSkip(true, "1", img)
		x.server.Start()
		time.Sleep(time.Minute)
		if got := x.tagsAtKeeper("app"); !slices.Equal(got, []string{"1"}) {
			t.Errorf("the keeper has the tags %q, want 1", got)
		}
		x.wantSkip(true, "1", img)
	})
}

func TestPushOfRevokedDigestFails(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.publishing(x.laptop, "app")
		img := x.laptop.Push("me/app:1", x.image(100))
		time.Sleep(time.Minute)
		manifest := x.wantStatus(200, x.laptop, "GET", "me/app/manifests/1", acceptToPull)
		x.must(x.laptop.API().Revoke(t.Context(), api.RevokeRequest{Target: img.Root.Digest.String()}))
		x.wantStatus(404, x.laptop, "HEAD", "me/app/manifests/1", acceptToPush)

		put := func(path string) (int, string) {
			return x.ask(x.laptop, "PUT", path, ocispec.MediaTypeImageManifest, []byte(manifest))
		}
		for _, tag := range []string{"1", "latest"} {
			if status, answer := put("me/app/manifests/" + tag); status < 400 || !strings.Contains(answer, "revoked") {
				t.Errorf("pushing %s: %d %s", tag, status, answer)
			}
		}
		x.wantStatus(404, x.laptop, "GET", "me/app/manifests/latest", acceptToPull)
		x.laptop.Push("me/local:1", img)
	})
}
