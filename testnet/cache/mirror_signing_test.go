package cache

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// wantPublished publishes the name of img from its registry and through m's own, and wants img to be signed.
func wantPublished(t *sim.T, m *world.Member, img *world.Image) {
	t.Helper()
	for _, source := range []string{"docker://" + img.Name, "docker://127.0.0.1:5000/" + img.Name} {
		got, err := m.API().Publish(t.Context(), api.PublishRequest{Source: source, As: "me/copy:1"}, nil)
		if err != nil || got.Digest != img.Root.Digest.String() {
			t.Errorf("Publish(%s) = %s, %v; want %s", source, got.Digest, err, img.Root.Digest)
		}
	}
}

// docs/mirrors.md: publish signs the registry's answer, and not that of a mirror that lags.
func TestPublishSignsRegistrysAnswer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		hub, mirror := w.AddHub(), w.AddRegistry("mirror.example.com", "203.0.113.78")
		mirror.Tag("library/app:1", hub.Push("library/app:1", 1000))
		current := hub.Push("library/app:1", 2000)
		wantPublished(t, w.Site(1, w.PassedOn(hub, mirror))[0], current)
	})
}

// docs/mirrors.md: publish signs an image that the registry refuses and a mirror has. Its pin still works afterwards.
func TestPublishOfImageThatOnlyMirrorHas(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		hub, mirror := w.AddHub(), w.AddRegistry("mirror.example.com", "203.0.113.78")
		app := mirror.Tag("library/app:1", hub.Push("library/app:1", 1000))
		app.Name = "docker.io/library/app:1"
		repair := hub.Fail(http.StatusUnauthorized)
		m := w.Site(1, w.PassedOn(hub, mirror))[0]
		pinImage(t, m, app)
		wantPublished(t, m, app)

		repair()
		hub.Fail(http.StatusServiceUnavailable)
		mirror.Fail(http.StatusServiceUnavailable)
		m.Pull(app.Name).WantImage(app)
	})
}

// docs/mirrors.md: if the registry does not answer for the tag, publish signs the mirror's answer.
func TestPublishFallsBackToMirror(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		hub, mirror := w.AddHub(), w.AddRegistry("mirror.example.com", "203.0.113.78")
		app := mirror.Tag("library/app:1", hub.Push("library/app:1", 1000))
		app.Name = "docker.io/library/app:1"
		hub.Refuse("the tag", http.StatusBadGateway, func(req *http.Request) bool {
			return strings.HasSuffix(req.URL.Path, "/manifests/1")
		})
		wantPublished(t, w.Site(1, w.PassedOn(hub, mirror))[0], app)
	})
}
