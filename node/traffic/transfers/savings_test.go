package transfers

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

const hub, quay = "docker.io", "quay.io"

// desk is a book whose clock the test sets.
type desk struct {
	t      *testing.T
	bucket kv.Bucket
	now    time.Time
	*Savings
}

func newDesk(t *testing.T) *desk {
	d := &desk{t: t, bucket: &kv.Mem{}, now: time.Date(2026, 12, 20, 23, 59, 0, 0, time.UTC)}
	d.restart()
	return d
}

func (d *desk) restart() {
	d.Savings = NewSavings(d.bucket, func() time.Time { return d.now }, slog.New(slog.DiscardHandler))
}

// Pulled and Came are of pulls that begin now.
func (d *desk) Pulled(registry string) (day string) {
	d.Savings.CountPull(registry, dayOf(d.now))
	return dayOf(d.now)
}

func (d *desk) Came(registry string, s Sources) { d.Savings.AddReceived(registry, dayOf(d.now), s) }

func (d *desk) store() {
	d.t.Helper()
	if err := d.Flush(); err != nil {
		d.t.Fatal(err)
	}
}

func (d *desk) want(r api.FiguresRequest, want ...api.RegistryFigures) {
	d.t.Helper()
	got, err := d.Savings.Savings(context.Background(), r)
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		d.t.Errorf("%+v: %v\n%s", r, err, diff)
	}
}

func TestRegistryOf(t *testing.T) {
	t.Parallel()
	for repo, want := range map[string]string{
		"docker.io/library/debian": hub, "index.docker.io/debian": hub, "registry-1.docker.io/a/b": hub, "quay.io/org/app": quay,
		"localhost:5000/app": "localhost:5000", "bafkauthor/app": ReleasedLabel, "": ReleasedLabel,
	} {
		if got := RegistryOf(repo); got != want {
			t.Errorf("%q is counted under %q, not %q", repo, got, want)
		}
	}
}

// A client that reconnects and resumes saves no upstream traffic. A second reader of a download does, as does a cache
// hit.
func TestSaved(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.Came(hub, Sources{Upstream: 100})
	d.AddServed(hub, 30, false)
	d.AddServed(hub, 70, true)
	f := api.PullFigures{FromUpstream: 100}
	d.want(api.FiguresRequest{}, api.RegistryFigures{Registry: hub, PullFigures: f})
	d.AddServed(hub, 100, false)
	f.Saved = 100
	d.want(api.FiguresRequest{}, api.RegistryFigures{Registry: hub, PullFigures: f})
	d.AddServed(hub, 100, true)
	f.Saved, f.FromDisk = 200, 100
	d.want(api.FiguresRequest{}, api.RegistryFigures{Registry: hub, PullFigures: f})
	d.Came(hub, Sources{Neighbours: 50, Peers: 7})
	d.AddServed(hub, 57, false)
	f.Saved, f.FromNeighbours, f.FromPeers = 257, 50, 57
	d.want(api.FiguresRequest{}, api.RegistryFigures{Registry: hub, PullFigures: f})
	if got := d.Totals()[hub]; got != f {
		t.Errorf("since the start it is %+v", got)
	}
}

// A pull that runs past midnight counts for the day on which it began. Saved statistics survive a restart.
func TestMidnight(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	day := d.Pulled(hub)
	d.Came(hub, Sources{Upstream: 60})
	d.AddServed(hub, 10, false)
	d.store()
	d.now = d.now.Add(2 * time.Minute)
	d.CountUpstreamPull(hub, day)
	d.Savings.AddReceived(hub, day, Sources{Upstream: 10, Peers: 30})
	d.Came(hub, Sources{Upstream: 40}) // for another one
	d.AddServed(hub, 100, false)
	yesterday := api.RegistryFigures{Registry: hub, Day: "2026-12-20", PullFigures: api.PullFigures{Pulls: 1, Asked: 1, FromUpstream: 70, FromPeers: 30}}
	today := api.RegistryFigures{Registry: hub, Day: "2026-12-21", PullFigures: api.PullFigures{FromUpstream: 40}}
	d.want(api.FiguresRequest{Daily: true}, today, yesterday)
	d.store()
	d.restart()
	d.want(api.FiguresRequest{Daily: true}, today, yesterday)
	d.Pulled(quay)
	d.AddServed(quay, 5, true)
	d.want(api.FiguresRequest{From: "2026-12-21"}, api.RegistryFigures{Registry: quay, PullFigures: api.PullFigures{Pulls: 1, FromDisk: 5, Saved: 5}}, api.RegistryFigures{Registry: hub, PullFigures: today.PullFigures})
	d.want(api.FiguresRequest{To: "2026-12-20"}, api.RegistryFigures{Registry: hub, PullFigures: yesterday.PullFigures})
	if f, err := d.Today(); err != nil || f != (api.PullFigures{Pulls: 1, FromUpstream: 40, FromDisk: 5, Saved: 5}) {
		t.Errorf("today it is %+v, %v", f, err)
	}
	d.now = d.now.AddDate(1, 0, 0)
	d.Pulled(hub)
	d.store()
	d.want(api.FiguresRequest{From: "2020-01-01", Daily: true},
		api.RegistryFigures{Registry: hub, Day: "2027-12-21", PullFigures: api.PullFigures{Pulls: 1}}, api.RegistryFigures{Registry: quay, Day: "2026-12-21", PullFigures: api.PullFigures{Pulls: 1, FromDisk: 5, Saved: 5}}, today)
}

// Statistics name at most 1,000 registries per day, even across restarts, and metrics at most 100.
func TestOverflow(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	for i := range maxRegistries + 50 {
		d.Pulled(fmt.Sprintf("r%d.example", i))
		if i%300 == 0 {
			d.store()
		}
		if i == 700 {
			d.store()
			d.restart()
		}
	}
	d.store()
	rows, err := d.Savings.Savings(t.Context(), api.FiguresRequest{})
	if err != nil || len(rows) != maxRegistries+1 || rows[0] != (api.RegistryFigures{Registry: OthersLabel, PullFigures: api.PullFigures{Pulls: 50}}) {
		t.Errorf("%d rows, the first is %+v: %v", len(rows), rows[0], err)
	}
	if since := d.Totals(); len(since) != maxRegistryLabels+1 || since[OthersLabel].Pulls != maxRegistries+50-701-maxRegistryLabels {
		t.Errorf("metrics have %d registries, and %+v of others", len(since), since[OthersLabel])
	}
}

// full is a bucket on a full disk.
type full struct{ kv.Bucket }

func (full) Update(func(kv.Txn) error) error { return api.ErrNoSpace }

// Statistics that cannot be saved stay in memory and are saved later.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.Pulled(hub)
	d.Savings.bucket = full{d.bucket}
	if err := d.Flush(); !errors.Is(err, api.ErrNoSpace) {
		t.Errorf("on a full disk: %v", err)
	}
	d.Pulled(hub)
	d.Savings.bucket = d.bucket
	d.store()
	d.restart()
	d.want(api.FiguresRequest{}, api.RegistryFigures{Registry: hub, PullFigures: api.PullFigures{Pulls: 2}})
}

func TestBadRequests(t *testing.T) {
	t.Parallel()
	for _, r := range []api.FiguresRequest{{From: "yesterday"}, {To: "2026-13-01"}, {From: "2026-12-21", To: "2026-12-20"}} {
		if _, err := newDesk(t).Savings.Savings(t.Context(), r); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("%+v: %v", r, err)
		}
	}
}

// Stored statistics are parsed strictly: no counter is negative, and each key has a day and a registry.
func FuzzKept(f *testing.F) {
	f.Add("2026-12-21/docker.io", []byte(`{"pulls":1,"asked":1,"bytes_from_peers":0,"bytes_from_neighbours":0,"bytes_from_upstream":5,"bytes_from_disk":0,"bytes_saved":0}`))
	f.Add("2026-12-21/", []byte(`{"pulls":-1}`))
	f.Add("today/docker.io", []byte(`{"pulls":1}{}`))
	f.Fuzz(func(t *testing.T, key string, b []byte) {
		if at, err := decodeStatsKey(key); err == nil && (at.key() != dayKey+key || at.registry == "" || len(at.day) != len(time.DateOnly)) {
			t.Errorf("%q is read as %+v", key, at)
		}
		if got, err := decodeStats(b); err == nil && min(got.Pulls, got.Asked, got.FromPeers, got.FromNeighbours, got.FromUpstream, got.FromDisk, got.Saved) < 0 {
			t.Errorf("%q is read as %+v", b, got)
		}
	})
}
