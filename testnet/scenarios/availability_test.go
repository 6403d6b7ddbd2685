package scenarios

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestNoHolderAnswers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, ctx := world.New(t), t.Context()
		site := w.Site(3)
		author, user, c := site[0], site[1], site[1].API()
		app := author.Publish("app:1", 5000)
		user.AwaitLog(author)
		wantMark := func(when string, want bool) {
			t.Helper()
			start := time.Now()
			found, _, err := c.Search(ctx, api.SearchRequest{Query: "app"})
			if err != nil || len(found) != 1 || found[0].NoHolder != want || time.Since(start) > 0 {
				t.Errorf("search %s, in %s: %+v, %v", when, time.Since(start), found, err)
			}
		}
		wantShown := func(when string, want bool) {
			t.Helper()
			start := time.Now()
			if s, err := c.Show(ctx, app.Name); err != nil || s.NoHolder != want || time.Since(start) > 5*time.Second {
				t.Errorf("show %s, in %s: no holder is %t, %v", when, time.Since(start), s.NoHolder, err)
			}
			wantMark(when, want)
		}
		wantShown("with the author", false)
		author.Kill()
		wantMark("before anybody has asked", false)
		wantShown("without the author", true)
		time.Sleep(11 * time.Minute)
		wantMark("much later", false)

		_, err := c.Fetch(ctx, api.FetchRequest{Target: app.Name}, nil)
		fixture.WantRefusal(t, "fetch", err, api.ErrTimeout, "no holder answers")
		wantMark("after a fetch", true)
		user.Pull(app.Name).WantStatus(http.StatusFailedDependency)
		user.Skopeo().Pull(app.Name).WantStatus(http.StatusNotFound)

		author.Start()
		site.AwaitMembers()
		wantShown("after the author's return", false)
		if _, err := author.API().Remove(ctx, api.RemoveRequest{Image: "me/app:1", Yes: true}); err != nil {
			t.Fatal(err)
		}
		wantShown("after the author has removed it", true)
	})
}

func TestHolderOfSharedPlatformAnswers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(1), pushTwoPlatforms(w, "org/app:1")
		user := site.Add(world.NoSecret)
		if _, err := site[0].API().Share(t.Context(), api.ShareRequest{Name: app.Name}, nil); err != nil {
			t.Fatal(err)
		}
		user.AwaitLog(site[0])
		if s, err := user.API().Show(t.Context(), app.Name); err != nil || s.NoHolder {
			t.Errorf("%+v, %v", s, err)
		}
	})
}

func TestCachedImageOfMembers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, ctx := world.New(t), t.Context()
		site := w.Site(4)
		pull := func(img *world.Image, on ...int) *world.Image {
			time.Sleep(time.Minute)
			for _, i := range on {
				site[i].Containerd().On("amd64").Pull(img.Name).WantImage(img)
			}
			return img
		}
		pull(w.Registry.Push("org/app:own", 5000), 0, 1)
		old := pull(w.Registry.Push("org/app:1", 5000), 3)
		app := pull(pushTwoPlatforms(w, "org/app:1"), 1, 2)
		block := api.BlockRequest{Target: pull(w.Registry.Push("org/bad:1", 5000), 1).Root.Digest.String(), Reason: "test"}
		if _, err := site[1].API().Block(ctx, block); err != nil {
			t.Fatal(err)
		}
		c, requests := site[0].API(), w.Registry.Requests("")
		short := strings.NewReplacer(world.RegistryName+"/org/", "", old.Root.Digest.String(), "old")
		for req, want := range map[api.SearchRequest]string{
			{Query: "app"}:                                  "[app:own]",
			{Query: "app", Site: true}:                      "[app:own app:1 app@old]",
			{Query: "app:1", Site: true}:                    "[app:1]",
			{Query: app.ByDigest(), Site: true}:             "[app:1]",
			{Query: "app", Site: true, Local: true}:         "[app:own]",
			{Query: "app:1", Site: true, Platform: "s390x"}: "[]",
			{Query: "bad", Site: true}:                      "[]",
		} {
			req.Cached = true
			found, _, err := c.Search(ctx, req)
			var got []string
			for _, f := range found {
				got = append(got, short.Replace(f.Ref))
			}
			if err != nil || fmt.Sprint(got) != want {
				t.Errorf("%+v finds %s, %v; want %s", req, got, err, want)
			}
		}
		_, err := c.Show(ctx, app.Name+"0")
		fixture.WantRefusal(t, "another tag", err, api.ErrNotFound, "Cached tags: 1, own")

		defer site[3].Freeze()()
		for _, name := range []string{app.Name, app.ByDigest(), app.Root.Digest.String()[:19]} {
			s := showCached(t, c, name)
			if s.Ref != app.Name || s.Local || s.Cached.Complete || !s.Cached.OnlyMembers || len(s.Cached.Members) != 2 {
				t.Errorf("show %s: %+v, %+v", name, s, s.Cached)
			}
		}
		if n := w.Registry.Requests("") - requests; n > 0 {
			t.Errorf("the registry got %d requests", n)
		}
	})
}
