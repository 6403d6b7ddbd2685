//go:build long

package access

// Rightful pulls work, with registries that behave like the real ones.

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// Docker Hub limits anonymous downloads of manifests, and the pods have a paid login. Others limit HEAD too.
func TestAccessBeyondAnonymousLimit(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ limitsHead, hasOldTag bool }{
		"get":          {},
		"get_old_tag":  {hasOldTag: true},
		"head":         {limitsHead: true},
		"head_old_tag": {limitsHead: true, hasOldTag: true},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				w.Registry.RequireTokens()
				site := w.Site(3, world.ClientLogins)
				if tt.hasOldTag {
					old := w.Registry.Push("library/postgres:17", 1000)
					site.Pull(old.Name).WantImage(old)
					time.Sleep(time.Minute)
				}
				app := w.Registry.Push("library/postgres:17", 2<<20)
				w.Registry.Refuse("anonymous pulls", http.StatusTooManyRequests, func(req *http.Request) bool {
					counts := strings.Contains(req.URL.Path, "/manifests/") &&
						(tt.limitsHead || req.Method == http.MethodGet)
					return counts && req.Header.Get("Authorization") != "" && w.Registry.UserOf(req) == ""
				})
				pod := func(i int) *world.Pull { return site[i].Containerd().As("ann").StartPull(app.Name) }
				world.Pulls{pod(0), pod(1)}.WantImage(app)
				pod(2).WantImage(app)
				w.Registry.WantCopies(app, 1.1)
			})
		})
	}
}
