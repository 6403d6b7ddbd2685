package news

import (
	"slices"
	"testing"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/tally"
)

// docs/monitoring.md: the alarm lasts as long as a container runs the revoked image.
func TestAlarmDependsOnWhatRuns(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change func(f *fixture, old index.Record)
		alarms int
	}{
		"fix released": {func(f *fixture, _ index.Record) { f.alice.release("app:1") }, 1},
		"fix pulled":   {func(f *fixture, _ index.Record) { f.pull(f.alice.release("app:1")) }, 1},
		"muted":        {func(f *fixture, _ index.Record) { f.must(f.news.MuteNews(f.t.Context(), "alice/app", true)) }, 1},
		"news off":     {func(f *fixture, _ index.Record) { f.cfg.From = FromNone }, 1},
		"frozen":       {func(f *fixture, _ index.Record) { f.frozen = "two histories" }, 1},
		"stopped":      {func(f *fixture, _ index.Record) { f.containers = nil }, 0},
		"valid under another tag": {func(f *fixture, old index.Record) {
			old.Tag = "latest"
			f.alice.records = append(f.alice.records, old)
			f.alice.release("app:1")
		}, 1},
		"also released by strangers": {func(f *fixture, old index.Record) {
			old.Author, old.Repo = "mallory", "copy"
			f.alice.records = append(slices.Repeat([]index.Record{old}, maxReleases), f.alice.records...)
		}, 1},
		"renamed in Docker": {func(f *fixture, _ index.Record) {
			f.containers[0].Image, f.aliases = "production:1", []string{"alice"}
		}, 1},
		"two versions": {func(f *fixture, _ index.Record) {
			f.runContainer(f.alice.release("app:2"))
			f.alice.revoke("app:2")
		}, 2},
		"fix runs": {func(f *fixture, _ index.Record) {
			f.containers = nil
			f.runContainer(f.alice.release("app:1"))
		}, 0},
		"stranger revokes a public image": {func(f *fixture, _ index.Record) {
			f.containers[0].Image = "postgres:17"
		}, 0},
		"same name in another network": {func(f *fixture, _ index.Record) {
			f.prefix, f.containers = "acme", []tally.Container{{Name: "web", Image: "alice/app:1"}}
		}, 0},
	} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			old := f.alice.release("app:1")
			f.runContainer(old)
			f.alice.revoke("app:1")
			f.start()
			f.stop()
			tt.change(f, old)
			f.start()
			got, err := f.news.Counts(t.Context())
			f.must(err)
			if got == nil {
				got = new(api.NewsCounts)
			}
			if len(got.RevokedRunning) != tt.alarms {
				t.Errorf("alarms = %+v, want %d", got.RevokedRunning, tt.alarms)
			}
		})
	}
}
