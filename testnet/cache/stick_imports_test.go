package cache

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// writeStick exports names into a new folder, a minute from now. since may be "".
func writeStick(t *sim.T, m *world.Member, since string, names ...string) (dir string) {
	t.Helper()
	time.Sleep(time.Minute)
	dir = t.TempDir()
	req := api.StickExportRequest{Export: "oci:" + dir, Since: since}
	for _, name := range names {
		req.Targets = append(req.Targets, api.StickTarget{Name: name})
	}
	if res, err := m.API().ExportStick(t.Context(), req, nil); err != nil || stickErrors(res) != "" {
		t.Fatalf("ExportStick(%q) = %+v, %v", names, res, err)
	}
	return dir
}

func stickErrors(res api.StickResult) (all string) {
	for _, img := range res.Images {
		all += img.Error
	}
	return all
}

func readStick(t *sim.T, m *world.Member, dir string, allowOlder bool) api.StickResult {
	t.Helper()
	res, err := m.API().ImportStick(t.Context(), api.StickImportRequest{Source: "oci:" + dir, AllowOlder: allowOlder}, nil)
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Minute)
	return res
}

// closedSite stops the office and the registry, and returns a new site.
func closedSite(w *world.World, office *world.Member, members int) world.Site {
	office.Stop()
	w.Registry.Fail(http.StatusServiceUnavailable)
	time.Sleep(time.Hour)
	return w.Site(members)
}

func wantPinned(t *sim.T, m *world.Member, when string, images ...*world.Image) {
	t.Helper()
	var got, want []string
	all, err := m.API().Pins(t.Context())
	for _, p := range all.Pins {
		got = append(got, fmt.Sprint(p.Digest))
	}
	for _, img := range images {
		want = append(want, img.Root.Digest.String())
	}
	slices.Sort(got)
	slices.Sort(want)
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%s, the pins are %.15s, %v; want %.15s", when, got, err, want)
	}
}

func TestLaterStickChecksOmittedLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		office, old := w.Site(1, world.NoSecret)[0], w.Registry.Push("org/db:1", 100_000)
		app := w.Registry.Tag("org/db:2", old)
		first := writeStick(t, office, "", old.Name)
		second := writeStick(t, office, first, app.Name)
		m := closedSite(w, office, 1)[0]
		readStick(t, m, first, false)
		for d, size := range old.Blobs {
			if size >= 100_000 {
				m.Corrupt(d)
			}
		}
		if got := stickErrors(readStick(t, m, second, false)); !strings.Contains(got, "import the earlier stick again") {
			t.Errorf("the import says %q, want that the layer is damaged", got)
		}
		for _, stick := range []string{first, second} {
			if got := stickErrors(readStick(t, m, stick, false)); got != "" {
				t.Errorf("following that advice gives %q", got)
			}
		}
		m.Pull(app.Name).WantImage(app)
	})
}

func TestImportWarnsOfOtherPlatform(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		office := w.Site(1, world.NoSecret)[0]
		other := w.Registry.PushImage("org/other:1", testnet.Image{Layers: []int64{1000}, Architecture: "s390x"})
		own, charts := w.Registry.PushImage("org/own:1", twoPlatforms()), w.Registry.Tag("org/charts:1", w.Load(layChart(t, true)))
		stick := writeStick(t, office, "", other.Name, own.Name, charts.Name)
		m := closedSite(w, office, 1)[0]
		res := readStick(t, m, stick, false)
		if stickErrors(res) != "" || len(res.Warnings) != 1 || !strings.HasPrefix(res.Warnings[0], other.Name+" lacks") {
			t.Errorf("the import gives %+v, want only a warning of %s", res, other.Name)
		}
		if !m.Has(charts) {
			t.Error("the index of charts has not arrived whole")
		}
	})
}

func TestImportSaysWhatItHasReplaced(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		office := w.Site(1, world.NoSecret)[0]
		line := func(img *world.Image) string { return img.Name + "@" + img.Root.Digest.String() }
		db, app := w.Registry.Push("org/db:17", 1000), office.Publish("app:1", 1000)
		first := writeStick(t, office, "", line(db), app.Name)
		office.Publish("app:1", 1000)
		if _, err := office.API().Revoke(t.Context(), api.RevokeRequest{Target: app.ByDigest(), Reason: "a leak"}); err != nil {
			t.Fatal(err)
		}
		second := writeStick(t, office, first, line(w.Registry.Push("org/db:17", 1000)), app.Name)
		m := closedSite(w, office, 1)[0]
		readStick(t, m, first, false)
		got := fmt.Sprint(readStick(t, m, second, false).Warnings)
		for _, want := range []string{"a leak", line(db) + " is no longer pinned", app.Root.Digest.String() + " is no longer pinned"} {
			if !strings.Contains(got, want) {
				t.Errorf("the warnings are %s, want %q", got, want)
			}
		}
	})
}

// Two applications name one tag with different digests, and each has its own series of sticks.
func TestStickReplacesOnlyDigestsOfItsEarlierStick(t *testing.T) {
	for _, kind := range []string{"registry", "release"} {
		t.Run(kind, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				office := w.Site(1, world.NoSecret)[0]
				write := func(since string) (*world.Image, string) {
					img := w.Registry.Push("org/db:17", 1000)
					if kind == "release" {
						img = office.Publish("db:17", 1000)
					}
					return img, writeStick(t, office, since, img.Name+"@"+img.Root.Digest.String())
				}
				shop, shopStick := write("")
				wiki, wikiStick := write("")
				newWiki, newWikiStick := write(wikiStick)
				m := closedSite(w, office, 1)[0]

				readStick(t, m, shopStick, false)
				if res := readStick(t, m, wikiStick, false); len(res.Warnings) > 0 {
					t.Errorf("the second application's stick warns %q", res.Warnings)
				}
				wantPinned(t, m, "after both applications' sticks", shop, wiki)
				m.Restart()
				readStick(t, m, newWikiStick, false)
				wantPinned(t, m, "after an update of one", shop, newWiki)
				m.Pull(shop.ByDigest()).WantImage(shop)
				m.Pull(newWiki.Name).WantImage(newWiki)
				if err := m.API().Unpin(t.Context(), shop.ByDigest()); err != nil {
					t.Error(err)
				}
				wantPinned(t, m, "after unpinning a digest", newWiki)
				if err := m.API().Unpin(t.Context(), newWiki.Name); err != nil {
					t.Error(err)
				}
				wantPinned(t, m, "after unpinning the tag")
			})
		})
	}
}

func TestDigestStaysWhileAnotherStickNeedsIt(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		office := w.Site(1, world.NoSecret)[0]
		name := func(img *world.Image) string { return img.Name + "@" + img.Root.Digest.String() }
		old := w.Registry.Push("org/db:17", 1000)
		shop, wiki := writeStick(t, office, "", name(old)), writeStick(t, office, "", name(old))
		sameWiki := writeStick(t, office, wiki, name(old))
		next := w.Registry.Push("org/db:17", 1000)
		newShop, newWiki := writeStick(t, office, shop, name(next)), writeStick(t, office, sameWiki, name(next))
		m := closedSite(w, office, 1)[0]
		for _, stick := range []string{shop, wiki, sameWiki, newShop} {
			readStick(t, m, stick, false)
		}
		wantPinned(t, m, "after an update of one application", old, next)
		readStick(t, m, newWiki, false)
		wantPinned(t, m, "after an update of both", next)
	})
}

// Version 2027-01-05 gave the pin of 1.0 and latest only the name latest, as a stick with that name alone does.
func TestImportKeepsReleaseThatStillHasTag(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		office := w.Site(1, world.NoSecret)[0]
		version := office.Publish("app:1.0", 1000)
		latest := office.PublishImage("app:latest", version.Layout)
		first := writeStick(t, office, "", latest.Name)
		office.Publish("app:latest", 1000)
		second := writeStick(t, office, "", latest.Name)
		m := closedSite(w, office, 1)[0]
		readStick(t, m, first, false)
		readStick(t, m, second, false)
		time.Sleep(2 * time.Minute)
		if _, err := m.API().Collect(t.Context(), api.CollectRequest{To: new(int64(1)), Grace: new(time.Duration)}, nil); err != nil {
			t.Fatal(err)
		}
		m.Pull(version.Name).WantImage(version)
	})
}

func TestImportTakesMovedTagFromPin(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		office := w.Site(1, world.NoSecret)[0]
		version := office.Publish("app:1.0", 1000)
		latest := office.PublishImage("app:latest", version.Layout)
		first := writeStick(t, office, "", version.Name, latest.Name)
		office.Publish("app:latest", 1000)
		second := writeStick(t, office, "", latest.Name)
		m := closedSite(w, office, 1)[0]
		readStick(t, m, first, false)
		readStick(t, m, second, false)
		if err := m.API().Unpin(t.Context(), version.Name); err != nil {
			t.Fatal(err)
		}
		if left, err := m.API().Pins(t.Context()); err != nil || len(left.Pins) != 1 {
			t.Errorf("the pins are %+v, %v; want only the new latest", left.Pins, err)
		}
	})
}

func TestAnotherNodeAddsToStick(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		db, web := w.Registry.Push("org/db:17", 1000), w.Registry.Push("org/web:1", 1000)
		dir := writeStick(t, w.Site(1, world.NoSecret)[0], "", db.Name)
		req := api.StickExportRequest{Export: "oci:" + dir, Targets: []api.StickTarget{{Name: web.Name}}}
		if _, err := w.Site(1, world.NoSecret)[0].API().ExportStick(t.Context(), req, nil); err != nil {
			t.Fatal(err)
		}
		index, _ := os.ReadFile(filepath.Join(dir, "index.json"))
		if !strings.Contains(string(index), db.Name) || !strings.Contains(string(index), web.Name) {
			t.Errorf("index.json is %s, want the names of both images", index)
		}
	})
}
