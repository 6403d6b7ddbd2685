package transfers

import (
	"errors"
	"log/slog"
	"maps"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// A download counts for the pull that started it. Bytes fetched for a HEAD request count for the pull that follows.
func TestPullByteAttribution(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 20, 12, 0, 0, 0, time.UTC)
	book := NewSavings(&kv.Mem{}, func() time.Time { return now }, slog.New(slog.DiscardHandler))
	p := newPullList(func() time.Time { return now }, book)
	const repo = "quay.io/org/app"
	p.AddDocumentBytes(repo, Sources{Upstream: 7})
	first := p.Begin(PullRequest{Target: repo + ":1", Client: "a"}, repo)
	load := p.BeginTransfer(repo, nil)
	p.SetResolved(first, Pulled{Root: image.Descriptor{Digest: "sha256:1"}}, nil)
	second := p.Begin(PullRequest{Target: repo + ":1", Client: "b"}, repo)
	load.AddBytes(Sources{Neighbours: 100, Peers: 20})
	load.AddBytes(Sources{Upstream: 5})
	if first.State != api.PullRunning {
		t.Errorf("while a transfer is under way it is %s", first.State)
	}
	load.End("why", nil)
	if first.FromPeers != 120 || first.FromNeighbours != 100 || first.FromUpstream != 12 || first.State != api.PullDone || first.Why != "why" {
		t.Errorf("the first pull is %+v", first.PullRecord)
	}
	if second.FromPeers+second.FromUpstream != 0 || second.Active != 0 {
		t.Errorf("the second pull is %+v", second.PullRecord)
	}
	seconds := second.Seconds
	now = now.Add(time.Hour)
	p.AddDocumentBytes(repo, Sources{Upstream: 9}) // somebody looks whether there is a newer one, and leaves
	if second.Seconds != seconds || second.FromUpstream != 0 {
		t.Errorf("an hour later it is %+v", second.PullRecord)
	}
	now = now.Add(time.Hour)
	if later := p.Begin(PullRequest{Target: repo + ":1", Client: "a"}, repo); later == first || later.FromUpstream != 0 {
		t.Errorf("two hours later it is %+v", later.PullRecord)
	}
	lost := p.BeginTransfer("quay.io/org/other", nil) // its pull was before a restart
	lost.AddBytes(Sources{Upstream: 1})
	lost.End("", errors.New("broken"))
	own := p.Begin(PullRequest{Target: repo + ":1", Client: SelfClient}, repo)
	p.SetResolved(own, Pulled{Root: image.Descriptor{Digest: "sha256:1"}}, nil)
	f, err := book.Today()
	if want := (api.PullFigures{Pulls: 1, Asked: 1, FromPeers: 120, FromNeighbours: 100, FromUpstream: 22}); err != nil || f != want {
		t.Errorf("counted are %+v, %v, not %+v", f, err, want)
	}
}

// A day's bytes from peers are the sum over the pulls that began that day, even across midnight or a restart. Bytes
// that belong to no pull are not counted.
func TestDailyStatsMatchPulls(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 20, 23, 59, 50, 0, time.UTC)
	clock := func() time.Time { return now }
	book := NewSavings(&kv.Mem{}, clock, slog.New(slog.DiscardHandler))
	p := newPullList(clock, book)
	const repo, author = "quay.io/org/app", "bafkauthor/app"
	pull := func(repo string) *TrackedPull {
		o := p.Begin(PullRequest{Target: repo + ":1", Client: "a"}, repo)
		p.SetResolved(o, Pulled{Root: image.Descriptor{Digest: "sha256:1"}}, nil)
		return o
	}
	p.AddDocumentBytes(repo, Sources{Peers: 1})
	p.AddDocumentBytes(repo, Sources{Neighbours: 2})
	old, load := pull(repo), p.BeginTransfer(repo, nil)
	released := pull(author)
	p.AddDocumentBytes("quay.io/org/other", Sources{Peers: 1000}) // somebody looks, and leaves
	now = now.Add(time.Minute)
	load.AddBytes(Sources{Peers: 10, Neighbours: 20})
	load.End("", nil)
	p.AddBytes(released, Sources{Peers: 100})
	now = now.Add(time.Hour)
	p.AddBytes(pull(author), Sources{Peers: 200})
	for i, o := range p.list {
		p.list[i] = restoredPull(o.PullRecord)
	}
	load = p.BeginTransfer(repo, nil)
	load.AddBytes(Sources{Peers: 5})
	load.End("", nil)

	days := map[string]int64{}
	for _, o := range p.list {
		days[dayOf(o.Started)] += o.FromPeers
	}
	rows, err := book.Savings(t.Context(), api.FiguresRequest{Daily: true})
	counted := map[string]int64{}
	for _, r := range rows {
		counted[r.Day] += r.FromPeers
	}
	want := map[string]int64{"2026-12-20": 138, "2026-12-21": 200}
	if err != nil || !maps.Equal(days, want) || !maps.Equal(counted, want) {
		t.Errorf("the pulls have %v, and the days %v (%v), not %v", days, counted, err, want)
	}
	if sum, err := book.Savings(t.Context(), api.FiguresRequest{}); err != nil || len(sum) != 2 || sum[0].Pulls+sum[1].Pulls != 3 {
		t.Errorf("in all it is %+v, %v", sum, err)
	}
	if old.FromNeighbours != 22 {
		t.Errorf("the first pull is %+v", old.PullRecord)
	}
}
