//go:build long

package access

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestTokenServerAnswers500(t *testing.T) {
	for name, c := range map[string]struct {
		hasNodeLogin, hasWorked, failsLogins, isOutage bool
	}{
		"to everybody":                     {hasWorked: true, failsLogins: true, isOutage: true},
		"to everybody, with a node login":  {hasNodeLogin: true, hasWorked: true, failsLogins: true, isOutage: true},
		"always to anonymous clients":      {hasNodeLogin: true},
		"from now on to anonymous clients": {hasNodeLogin: true, hasWorked: true},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(1, world.ClientLogins, openInOutage)
				img := w.Registry.PushPrivate("team/app:1", "alice")
				m, holder := site[0], site[0]
				if c.hasNodeLogin { // on another member, because m's clients could use a login of m
					holder = site.Add(world.Login("alice"), world.ClientLogins, openInOutage)
					site.AwaitMembers()
				}
				if c.hasWorked {
					holder.Containerd().As("alice").Pull(img.Name).WantImage(img)
				}
				w.Registry.Refuse("tokens", http.StatusInternalServerError, func(req *http.Request) bool {
					isAnonymous := req.Method == http.MethodGet && req.Header.Get("Authorization") == ""
					return strings.Contains(req.URL.Path, "/token") && (c.failsLogins || isAnonymous)
				})
				if c.isOutage {
					m.Containerd().As("alice").Pull(img.Name).WantImage(img)
					return
				}
				holder.Containerd().As("alice").Pull(img.Name).WantImage(img)
				m.Containerd().As("mallory").Pull(img.Name).WantNothing()
			})
		})
	}
}
