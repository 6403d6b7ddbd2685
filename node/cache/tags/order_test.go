package tags

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

func TestMergeImage(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		last, next *pulled.TagRecord
		member     string
		want       *pulled.TagRecord
	}{
		"first":                 {nil, imageAt("b", 1), "", imageAt("b", 1)},
		"newer":                 {imageAt("a", 5), imageAt("b", 6), "p", imageAt("b", 6)},
		"a member's, as old":    {imageAt("a", 5), imageAt("b", 5), "p", imageAt("a", 5)},
		"own, as old":           {imageAt("a", 5), imageAt("b", 5), "", imageAt("b", 5)},
		"own, slow":             {imageAt("a", 5), imageAt("b", 4), "", imageAt("a", 5)},
		"own, slow, same":       {imageAt("a", 5), imageAt("a", 4), "", imageAt("a", 5)},
		"own, after the future": {imageAt("a", 99), imageAt("b", 4), "", imageAt("b", 4)},
	} {
		a := answer{Image: c.last}
		c.next.FromMember = c.member
		a.mergeImage(*c.next, time.Unix(10, 0))
		if a.Image.Root.Digest != c.want.Root.Digest || !a.Image.Checked.Equal(c.want.Checked) {
			t.Errorf("%s: got %+v", name, a.Image)
		}
	}
}

func TestSlowAnswerMovesNoTagBack(t *testing.T) {
	play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
		r.set(func(r *registry) { r.fails = slow(3 * time.Second) })
		go func() { _, _ = nodes[0].Resolve(t.Context(), local, app) }()
		time.Sleep(time.Second)
		r.set(func(r *registry) { r.means, r.fails = "two", nil })
		nodes[1].pull(t, app, "two")
		time.Sleep(time.Minute)
		r.set(func(r *registry) { r.fails = refuses })
		nodes[1].pull(t, app, "two")
		nodes[0].pull(t, app, "two")
	})
}

func TestClockStepMovesNoTagBack(t *testing.T) {
	for name, c := range map[string]struct {
		node    int              // 0 has the old image, and 1 the new
		offsets [3]time.Duration // of its clock: during the pulls, later, and in the outage
	}{
		"ahead, then corrected": {0, [3]time.Duration{time.Hour, 0, 0}},
		"falls behind":          {0, [3]time.Duration{0, -time.Hour, -time.Hour}},
		"sleeps":                {0, [3]time.Duration{0, time.Hour, time.Hour}},
		"ahead for a while":     {1, [3]time.Duration{0, time.Hour, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
				var offset atomic.Int64
				x, now := nodes[c.node], func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
				x.deps.Clock.Time, x.memory.now = now, now
				offset.Store(int64(c.offsets[0]))
				nodes[0].pull(t, app, "one")
				time.Sleep(time.Minute)
				r.set(func(r *registry) { r.means = "two" })
				nodes[1].pull(t, app, "two")
				for _, d := range c.offsets[1:] {
					offset.Store(int64(d))
					if name == "sleeps" {
						x.memory.suspended = func() time.Duration { return clock.Suspended() + d }
					}
					x.runFor(t, time.Hour)
				}
				x.reload()
				r.set(func(r *registry) { r.fails = refuses })
				nodes[1].pull(t, app, "two")
				nodes[0].pull(t, app, "two")
			})
		})
	}
}

func (n *node) runFor(t *testing.T, d time.Duration) {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	n.Run(ctx)
}

// reload keeps only the saved answers, as a crash does.
func (n *node) reload() {
	n.memory = LoadAnswers(n.deps.Records, n.deps.Clock.Now, authortest.DiscardLogger)
	n.RememberCachedTags()
}

func TestFullDiskMovesNoTagBack(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		x := nodes[0]
		x.pull(t, app, "one")
		disk := &fullBucket{x.deps.Records, true}
		x.memory.records = disk
		r.set(func(r *registry) { r.means = "two" })
		x.pull(t, app, "two")
		disk.isFull = false
		x.runFor(t, time.Minute)
		x.reload()
		r.set(func(r *registry) { r.fails = refuses })
		x.pull(t, app, "two")
	})
}

func TestMirrorLacksTag(t *testing.T) {
	play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
		nodes[0].pull(t, app, "one")
		time.Sleep(time.Minute)
		notFound := &response.Error{Status: 404, Err: api.ErrRegistryNotFound, FromMirror: true}
		r.set(func(r *registry) { r.fails = always(notFound) })
		for _, x := range nodes {
			if got, _ := x.pull(t, app, "one"); got.Old() == "" {
				t.Error("the old answer has no warning")
			}
		}
		nodes[0].fails(t, upstream.Ref{Host: app.Host, Repo: app.Repo, Tag: "typo"}, api.ErrNotFound)
		r.set(func(r *registry) { r.fails = refuses })
		nodes[0].pull(t, app, "one")
	})
}

func TestClockThatWasBehindMovesNoTagBack(t *testing.T) {
	play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
		var offset atomic.Int64
		x, now := nodes[1], func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
		x.deps.Clock.Time, x.memory.now = now, now
		offset.Store(int64(-time.Hour))
		nodes[0].pull(t, app, "one")
		time.Sleep(time.Minute)
		r.set(func(r *registry) { r.means = "two" })
		x.pull(t, app, "two")
		offset.Store(0)
		x.runFor(t, time.Minute)
		x.reload()
		r.set(func(r *registry) { r.fails = refuses })
		x.pull(t, app, "two")
	})
}

func TestClockCorrectedWhileStopped(t *testing.T) {
	play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
		var offset atomic.Int64
		x, now := nodes[0], func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
		x.deps.Clock.Time, x.memory.now = now, now
		offset.Store(int64(time.Hour))
		x.pull(t, app, "one")
		offset.Store(0)
		x.reload()
		time.Sleep(time.Minute)
		r.set(func(r *registry) { r.means = "two" })
		nodes[1].pull(t, app, "two")
		time.Sleep(2 * time.Hour)
		r.set(func(r *registry) { r.fails = refuses })
		nodes[1].pull(t, app, "two")
		x.pull(t, app, "two")
	})
}

func TestSlackEndsAtRestart(t *testing.T) {
	t.Parallel()
	a := answer{Image: imageAt("a", 5)}.afterStep(time.Hour).afterRestart(time.Unix(10, 0))
	heard := imageAt("b", 11)
	if heard.FromMember = "p"; !a.mergeImage(*heard, time.Unix(12, 0)) {
		t.Errorf("%+v outranks an answer from after the restart", a.Image)
	}
}
