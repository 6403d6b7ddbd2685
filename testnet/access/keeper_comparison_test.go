package access

import (
	"net/http"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestKeeperIsComparedWithLog(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := newNamespaceLab(t)
		c := l.Author.API()
		l.ship("app:kept", small(1))
		deleted, leaked := l.ship("app:deleted", small(2)), l.ship("app:leaked", small(3))
		l.ship("app:rc", small(3))
		revoke(t, l.Author, "me/app:rc")
		l.Upload()
		for _, img := range []*world.Image{deleted, leaked} {
			l.registry.DeleteTag("alice/dockchain:" + registrykeeper.ReleaseTag(img.Root.Digest))
		}
		l.Author.PublishImage("app:next", l.Author.Publish("app:new", 500).Layout)
		revoke(t, l.Author, "me/app:next") // it was never uploaded, so it was not deleted on purpose

		for only, want := range map[string][]string{
			api.OnlyLog: nil,
			api.OnlyNew: {"me/app:new"},
			"":          {"me/app:deleted", "me/app:new"},
		} {
			list, err := c.MissingUploads(t.Context(), api.MissingUploadsRequest{Namespace: l.Name, Only: only})
			var got []string
			for _, img := range list.Images {
				if img.Release != "" {
					got = append(got, img.Release)
				}
			}
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("with only=%q, the uploads are %q, %v; want %q", only, got, err, want)
			}
		}
		check, err := c.CheckKeeper(t.Context(), api.KeeperCheckRequest{Namespace: l.Name})
		if err != nil || check.Current || len(check.Lacking) != 2 || !check.Lacking[0].Restorable || check.Lacking[1].Restorable {
			t.Errorf("CheckKeeper() = %+v, %v; want an old log, a restorable release, and one that is not", check, err)
		}
		if _, err := c.CheckKeeper(t.Context(), api.KeeperCheckRequest{Namespace: l.Name, Image: deleted.Root.Digest}); err == nil {
			t.Error("a deleted release counts as kept")
		}

		l.registry.Intercept("is behind a misrouted proxy", func(w http.ResponseWriter, req *http.Request) bool {
			http.NotFound(w, req)
			return true
		})
		if _, err := c.MissingUploads(t.Context(), api.MissingUploadsRequest{Namespace: l.Name}); err == nil {
			t.Error("a proxy's 404 counts as an empty registry")
		}
	})
}
