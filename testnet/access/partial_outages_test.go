package access

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A proxy cache of Quay writes to its database at every request for a manifest, which fails in read-only mode.
func TestReadOnlyModeIsOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.ClientLogins, openInOutage)[0]
		pod := m.Containerd().As("alice")
		public, private := w.Registry.Push("org/app:1", 1000), w.Registry.PushPrivate("team/app:1", "alice")
		m.Pull(public.Name).WantImage(public)
		pod.Pull(private.Name).WantImage(private)
		w.Registry.Intercept("read-only mode", func(rw http.ResponseWriter, req *http.Request) bool {
			mayRead := strings.Contains(req.URL.Path, "/org/") || w.Registry.UserOf(req) == "alice"
			if !mayRead || !strings.Contains(req.URL.Path, "/manifests/") {
				return false
			}
			rw.WriteHeader(http.StatusMethodNotAllowed)
			io.WriteString(rw, `{"errors":[{"code":"DENIED","message":"read-only","is_readonly":true}]}`)
			return true
		})
		time.Sleep(10 * time.Second)
		m.Pull(public.Name).WantImage(public).WantWarning()
		pod.Pull(private.Name).WantImage(private)
	})
}
