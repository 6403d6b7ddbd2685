package cache

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestFetchOfPinnedTagInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(2), w.Registry.Push("org/app:1", 1000)
		c := site[0].API()
		pinAll(t, site[0], app)
		wantFetched := func(warning string) {
			t.Helper()
			got, err := c.Fetch(t.Context(), api.FetchRequest{Target: app.Name}, nil)
			isWarned := strings.Contains(got.Old, warning) && (got.Old == "") == (warning == "")
			if err != nil || got.Digest != app.Root.Digest.String() || !isWarned {
				t.Errorf("Fetch = %s, %q, %v; want %s, %q", got.Digest, got.Old, err, app.Root.Digest, warning)
			}
		}
		wantFetched("")
		for _, fail := range []func() func(){
			w.Registry.Silence,
			func() func() { return w.Registry.Fail(http.StatusServiceUnavailable) },
		} {
			undo := fail()
			wantFetched("does not answer")
			all, err := c.Preheat(t.Context(), api.PreheatRequest{Images: []string{app.Name}, Site: true}, nil)
			if err != nil || len(all) != len(site) {
				t.Fatalf("Preheat = %+v, %v", all, err)
			}
			for _, p := range all {
				if p.State != api.FetchDone || p.Old == "" {
					t.Errorf("preheated %+v, want done with a warning", p)
				}
			}
			if _, err := c.Share(t.Context(), api.ShareRequest{Name: app.Name}, nil); err == nil {
				t.Error("share has signed an old answer")
			}
			if _, err := c.Endorse(t.Context(), api.EndorseRequest{Target: app.Name}); err == nil {
				t.Error("endorse has signed an old answer")
			}
			for _, source := range []string{app.Name, "127.0.0.1:5000/" + app.Name} {
				req := api.PublishRequest{Source: "docker://" + source, As: "me/copy:1"}
				if _, err := c.Publish(t.Context(), req, nil); err == nil {
					t.Errorf("publishing %s has signed an old answer", source)
				}
			}
			undo()
		}
		w.Registry.DeleteTag(app.Name)
		wantFetched("no longer has this tag")
		if _, err := c.Publish(t.Context(), api.PublishRequest{Source: "docker://127.0.0.1:5000/" + app.Name, As: "me/copy:1"}, nil); err != nil {
			t.Errorf("publishing a pinned tag that its registry has deleted: %v", err)
		}
		undo := w.Registry.Fail(http.StatusServiceUnavailable)
		wantFetched("does not answer")
		undo()
		w.Registry.Fail(http.StatusForbidden)
		if _, err := c.Fetch(t.Context(), api.FetchRequest{Target: app.Name}, nil); err == nil {
			t.Error("fetch has taken a refusal for an outage")
		}
	})
}

func TestFetchInSilentOutageWaitsOnlyForAnOldAnswer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		known, unknown := w.Registry.Push("org/app:1", 1000), w.Registry.Push("org/app:2", 1000)
		pinAll(t, site[1], known)
		time.Sleep(time.Minute)
		w.Registry.Silence()
		began := time.Now()
		_, err := site[0].API().Fetch(t.Context(), api.FetchRequest{Target: unknown.Name}, nil)
		if took := time.Since(began); err == nil || took > 9*time.Second {
			t.Errorf("fetching a tag that nobody knows: %v after %v, want an error after 8 s", err, took)
		}
		got, err := site[0].API().Fetch(t.Context(), api.FetchRequest{Target: known.Name}, nil)
		if len(got.Sources) > 0 {
			t.Errorf("a member's bytes are credited to %v", got.Sources)
		}
		if err != nil || got.Digest != known.Root.Digest.String() {
			t.Errorf("fetching a tag that a member knows: %s, %v", got.Digest, err)
		}
	})
}
