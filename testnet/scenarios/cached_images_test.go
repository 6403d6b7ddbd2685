package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func pushTwoPlatforms(w *world.World, name string) *world.Image {
	spec := testnet.Image{Seed: 8801, Layers: []int64{50_000}, Platforms: []string{"linux/amd64", "linux/arm64"}}
	return w.Registry.PushImage(name, spec)
}

func showCached(t testing.TB, c *api.Client, name string) api.Shown {
	t.Helper()
	s, err := c.Show(t.Context(), name)
	if err != nil || s.Cached == nil {
		t.Fatalf("showing %s: %+v, %v", name, s, err)
	}
	return s
}

func wantCacheHolders(t testing.TB, m *world.Member, name, want string) {
	t.Helper()
	s := showCached(t, m.API(), name)
	const others = 1700 // more than one request holds, to the node and to members
	names := append(slices.Repeat([]string{"quay.io/other@" + s.Digest}, others), s.Cached.Repository+"@"+s.Digest)
	listed, err := m.API().CacheDetails(t.Context(), names)
	if err != nil || len(listed[0].Members) > 0 {
		t.Fatalf("listing holders: %v, or another repository has some", err)
	}
	for view, d := range map[string]api.CacheDetails{"show": s.Cached.CacheDetails, "a list": listed[others]} {
		got := ""
		for _, h := range d.Members {
			got += fmt.Sprint(h.Name, h.Platforms, " ")
		}
		if got += fmt.Sprint(d.MembersUnknown, " unknown"); got != want {
			t.Errorf("holders of %s in %s: %s, want %s", name, view, got, want)
		}
	}
}

func TestCachedImageInEveryView(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, ctx := world.New(t), t.Context()
		m, app := w.Site(1)[0], pushTwoPlatforms(w, "org/app:1")
		m.Containerd().On("arm64").Pull(app.Name).WantImage(app)
		if _, err := m.API().Pin(ctx, api.PinRequest{Target: app.Name, NoFetch: true}, nil); err != nil {
			t.Fatal(err)
		}
		pulled := time.Now()
		time.Sleep(time.Minute)
		w.Registry.Fail(503)
		m.Restart()
		c, requests, d := m.API(), w.Registry.Requests(""), app.Root.Digest.String()
		check := func(view, ref string, got *api.Cached) {
			t.Helper()
			if ref != app.Name || got == nil || !got.Complete || got.Private || !got.Pinned || got.LastPull.After(pulled) ||
				fmt.Sprint(got.Tags, got.Platforms) != "[1] [linux/arm64]" {
				t.Errorf("%s: %s is %+v", view, ref, got)
			}
		}
		for _, name := range []string{app.Name, "localhost:5000/" + app.Name, app.ByDigest(), app.Name + "@" + d, d, d[:19]} {
			s := showCached(t, c, name)
			check("show "+name, s.Ref, s.Cached)
			found, _, err := c.Search(ctx, api.SearchRequest{Query: name, Cached: true})
			if err != nil || len(found) != 1 || found[0].Local || len(found[0].Platforms) != 2 {
				t.Fatalf("searching %s: %+v, %v", name, found, err)
			}
			check("search "+name, found[0].Ref, found[0].Cached)
		}
		contents, err := c.Contents(ctx, api.ContentsRequest{Target: app.Name})
		if err != nil || contents.Platform != "linux/arm64" || !contents.Layers[0].Local {
			t.Errorf("contents: %+v, %v", contents, err)
		}
		check("show a platform", app.Name, showCached(t, c, contents.Digest).Cached)
		here, err := c.Images(ctx, api.ImagesRequest{})
		pins, pinsErr := c.Pins(ctx)
		if errors.Join(err, pinsErr) != nil || len(here.Images) != 1 || !pins.Pins[0].Whole ||
			here.Images[0].Size != showCached(t, c, d).Size {
			t.Fatalf("images: %+v, %v; pins: %+v, %v", here, err, pins, pinsErr)
		}
		check("images", here.Images[0].Ref, here.Images[0].Cached)
		check("pins", pins.Pins[0].Ref, pins.Pins[0].Cached)

		_, err = c.Show(ctx, app.Name+"0")
		fixture.WantRefusal(t, "another tag", err, api.ErrNotFound, "is not cached on this node. Cached tags: 1")
		if n := w.Registry.Requests("") - requests; n > 0 {
			t.Errorf("the registry got %d requests", n)
		}
	})
}

func TestCachedImageSearch(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		pull := func(img *world.Image) *world.Image {
			time.Sleep(time.Minute)
			m.Containerd().On("amd64").Pull(img.Name).WantImage(img)
			return img
		}
		old, shared := pull(w.Registry.Push("org/app:1", 5000)), w.Registry.Push("org/app:1", 5000)
		if _, err := m.API().Share(t.Context(), api.ShareRequest{Name: pull(shared).Name}, nil); err != nil {
			t.Fatal(err)
		}
		pull(pushTwoPlatforms(w, "org/app:2"))
		pull(w.Registry.Push("org/apples:1", 5000))
		m.Publish("app:9", 5000)
		m.AwaitLog(m)
		short := strings.NewReplacer(world.RegistryName+"/org/", "", old.Root.Digest.String(), "old")
		for req, want := range map[api.SearchRequest]string{
			{Query: "apples"}:                                              "of 0",
			{Query: "app", Cached: true}:                                   "app:2 app:1 app@old apples:1 me/app:9 of 5",
			{Query: "app", Cached: true, Offset: 1, Limit: 2}:              "app:1 app@old of 5",
			{Query: "app", Cached: true, Offset: 3}:                        "apples:1 me/app:9 of 5",
			{Query: "app", Cached: true, Offset: 5}:                        "of 5",
			{Query: "app:2", Cached: true}:                                 "app:2 of 1",
			{Query: "repo:apples", Cached: true}:                           "apples:1 of 1",
			{Query: "pples", Cached: true}:                                 "of 0",
			{Author: "me", Query: "tag:2", Cached: true}:                   "of 0",
			{Query: "app", Cached: true, Group: true}:                      "app:2 apples:1 me/app:9 app:1 of 4",
			{Query: "tag:2", Platform: "arm64", Cached: true}:              "app:2 of 1",
			{Query: "tag:2", Platform: "arm64", Cached: true, Local: true}: "of 0",
		} {
			found, total, err := m.API().Search(t.Context(), req)
			got := ""
			for _, f := range found {
				got += short.Replace(f.Ref) + " "
			}
			if got += fmt.Sprint("of ", total); err != nil || got != want {
				t.Errorf("%+v finds %s, %v; want %s", req, got, err, want)
			}
		}

		if s := showCached(t, m.API(), shared.Name); s.Shared == nil {
			t.Error("the cache hides who shares the image")
		}
		moved := pull(w.Registry.Push("org/app:1", 5000))
		s, err := m.API().Show(t.Context(), moved.Name)
		if err != nil || s.Digest != shared.Root.Digest.String() || s.CachedAs != moved.ByDigest() {
			t.Errorf("after the tag has moved: %+v, %v", s, err)
		}
	})
}

func TestCachedImageHolders(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(4), pushTwoPlatforms(w, "org/app:1")
		for i, arch := range []string{"amd64", "arm64", "amd64"} {
			site[i].Containerd().On(arch).Pull(app.Name).WantImage(app)
		}
		wantCacheHolders(t, site[0], app.Name, "m0[linux/amd64] m1[linux/arm64] m2[linux/amd64] 0 unknown")
		_, err := site[0].API().CacheDetails(t.Context(), []string{app.Name})
		fixture.WantRefusal(t, "a tag", err, api.ErrBadRequest, "is not HOST/REPO@DIGEST")

		block := api.BlockRequest{Target: app.Root.Digest.String(), Reason: "test"}
		if _, err := site[2].API().Block(t.Context(), block); err != nil {
			t.Fatal(err)
		}
		defer site[1].Freeze()()
		wantCacheHolders(t, site[0], app.Name, "m0[linux/amd64] 1 unknown")
	})
}

func TestCachedImageInContainerd(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		s := newContentSite(t, 2, 0)
		s.pullAndDrop(s.image)
		s.pull(1)
		for _, want := range []bool{true, false} {
			members := showCached(t, clientOf(s.nodes[1]), s.name).Cached.Members
			isHolder := slices.ContainsFunc(members, func(h api.CacheHolder) bool { return !h.Self })
			if c := showCached(t, clientOf(s.nodes[0]), s.name).Cached; c.Complete != want || isHolder != want {
				t.Errorf("containerd has the layer: %t; the node says %+v, and a member %+v", want, c, members)
			}
			if want {
				s.removeImages()
			}
		}
	})
}
