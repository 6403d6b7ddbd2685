package transfers

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const aRepo = "quay.io/org/app"

// fakeClock is a time that only the test moves.
type fakeClock struct{ time.Time }

func (c *fakeClock) now() time.Time         { return c.Time }
func (c *fakeClock) passes(d time.Duration) { c.Time = c.Add(d) }

func newList() (*fakeClock, *PullList) {
	c := &fakeClock{time.Date(2026, 12, 20, 12, 0, 0, 0, time.UTC)}
	return c, newPullList(c.now, NewSavings(&kv.Mem{}, c.now, slog.New(slog.DiscardHandler)))
}

// pulls asks for an image as docker does: by its tag, and then by the digest that it was told.
func (p *PullList) pulls(from, tag string, d digest.Digest) *TrackedPull {
	got := Pulled{Root: image.Descriptor{Digest: d}}
	p.RecordTagLookup(PullRequest{Target: aRepo + ":" + tag, Client: "docker", From: from, Peek: true}, aRepo, d)
	o := p.Begin(PullRequest{Target: aRepo + "@" + string(d), Client: "docker", From: from}, aRepo)
	p.SetResolved(o, got, nil)
	return o
}

// opens begins a request for a layer.
func (p *PullList) opens(t *testing.T, from string, layer digest.Digest) (*Client, *TrackedPull) {
	ctx, c := WithClient(t.Context(), "docker", from)
	c.Reads = true
	return c, p.BeginRead(ctx, aRepo, layer)
}

// Each pull is listed separately under the requested tag, with the bytes that its own client read.
func TestEachPullIsARow(t *testing.T) {
	t.Parallel()
	_, p := newList()
	p.imageHasBlob = func(root, part digest.Digest) bool { return strings.HasPrefix(string(part), string(root)) }
	one := p.pulls("10.0.0.1:1", "1", "a")
	if part := p.Begin(PullRequest{Target: aRepo + "@a/arm", Client: "docker", From: "10.0.0.1:2"}, aRepo); part != one {
		t.Errorf("a document of the same image is %+v", part.PullRecord)
	}
	two := p.pulls("10.0.0.1:3", "2", "b")
	other := p.pulls("10.0.0.2:1", "1", "a")
	for from, want := range map[string]*TrackedPull{"10.0.0.1:9": one, "10.0.0.2:9": other} {
		if c, o := p.opens(t, from, "a/layer"); o != want {
			t.Errorf("%s reads for %+v", from, o.PullRecord)
		} else {
			c.Finish(true, nil)
		}
	}
	if _, o := p.opens(t, "10.0.0.1:9", "b/layer"); o != two {
		t.Errorf("a layer of the second image is read for %+v", o.PullRecord)
	}
	if again := p.pulls("10.0.0.1:3", "1", "a"); again == one || again.Name != aRepo+":1" {
		t.Errorf("pulled again, it is %+v", again.PullRecord)
	}
	list, err := (&Transfers{PullList: p}).Pulls(t.Context(), api.PullsRequest{})
	if err != nil || len(list) != 4 {
		t.Errorf("the list is %+v, %v", list, err)
	}
}

// A pull fails if its client leaves partway through a layer and does not resume, even though the download continues.
func TestAbortedPull(t *testing.T) {
	t.Parallel()
	c, p := newList()
	o := p.pulls("10.0.0.1:1", "1", "a")
	client, _ := p.opens(t, "10.0.0.1:1", "layer")
	load := p.BeginTransfer(aRepo, o)
	if o.State != api.PullRunning {
		t.Errorf("while its client reads it is %s", o.State)
	}
	client.Finish(false, nil)
	load.AddBytes(Sources{Upstream: 5})
	load.End("", nil)
	if r := o.record(c.now()); r.State != api.PullFailed || r.Why != "the client left before it had everything" {
		t.Errorf("broken off, it is %+v", r)
	}
	client, _ = p.opens(t, "10.0.0.1:2", "layer")
	client.Finish(true, nil)
	if r := o.record(c.now()); r.State != api.PullDone || r.Why != "" {
		t.Errorf("gone on with, it is %+v", r)
	}
	client, _ = p.opens(t, "10.0.0.1:2", "other")
	client.Finish(false, errors.New("the registry is away"))
	if r := o.record(c.now()); r.State != api.PullFailed || r.Why != "the registry is away" {
		t.Errorf("refused a layer, it is %+v", r)
	}
	left := p.Begin(PullRequest{Target: aRepo + ":2", Client: "docker"}, aRepo)
	p.SetResolved(left, Pulled{}, context.Canceled)
	if left.State != api.PullFailed || left.Why != clientLeft {
		t.Errorf("left before an answer, it is %+v", left.PullRecord)
	}
}

// Bytes that arrive after a client has left count for the next pull that waits for them.
func TestPullTakesOver(t *testing.T) {
	t.Parallel()
	_, p := newList()
	first := p.pulls("10.0.0.1:1", "1", "a")
	client, _ := p.opens(t, "10.0.0.1:1", "layer")
	load := p.BeginTransfer(aRepo, first)
	load.AddBytes(Sources{Upstream: 5})
	joined := p.pulls("10.0.0.2:1", "1", "a")
	p.JoinTransfer(joined, first)
	client.Finish(false, nil)
	next := p.pulls("10.0.0.1:2", "1", "a")
	p.JoinTransfer(next, first)
	load.AddBytes(Sources{Upstream: 7})
	load.End("", nil)
	if first.FromUpstream != 5 || joined.FromUpstream != 0 || next.FromUpstream != 7 {
		t.Errorf("the first has %d, who joined it %d, and the next %d", first.FromUpstream, joined.FromUpstream, next.FromUpstream)
	}
	if joined.Why == "" || next.Why != "" {
		t.Errorf("they say %q and %q", joined.Why, next.Why)
	}
}

// A slow pull reports its longest phases, longest first.
func TestWhyAPullWasSlow(t *testing.T) {
	t.Parallel()
	c, p := newList()
	o := p.pulls("10.0.0.1:1", "1", "a")
	first, second := p.BeginTransfer(aRepo, o), p.BeginTransfer(aRepo, o)
	queue := first.StartPhase(PhaseQueue)
	c.passes(12 * time.Second)
	queue()
	one := first.StartPhase(PhaseRegistry)
	c.passes(5 * time.Second)
	two := second.StartPhase(PhaseRegistry) // at the same time
	c.passes(5 * time.Second)
	one()
	c.passes(10 * time.Second)
	first.AddBytes(Sources{Upstream: 8e6})
	if r := o.record(c.now()); r.State != api.PullRunning || r.Registry != 20 || r.Seconds != 32 {
		t.Errorf("while it runs it is %+v", r)
	}
	two()
	c.passes(8 * time.Second)
	second.AddPhase(PhaseIdle, 8*time.Second)
	first.End("", nil)
	second.End("small blobs come from the registry", nil)
	const want = "the registry gave 400 kB/s; 12 s in a queue; waited 8 s for a neighbour; small blobs come from the registry"
	if r := o.record(c.now()); r.Why != want || r.Queue != 12 || r.Silence != 8 || r.State != api.PullDone {
		t.Errorf("it says %+v, not %q", r, want)
	}
	quick := p.pulls("10.0.0.3:1", "1", "a")
	load := p.BeginTransfer(aRepo, quick)
	sent := load.StartPhase(PhaseRegistry)
	c.passes(time.Second)
	sent()
	load.End("", nil)
	if r := quick.record(c.now()); r.Why != "" || r.Registry != 1 {
		t.Errorf("a quick one says %+v", r)
	}
}

// A phaseTimer counts overlapping intervals once.
func TestPhaseTimer(t *testing.T) {
	t.Parallel()
	start := time.Date(2026, 12, 20, 12, 0, 0, 0, time.UTC)
	at := func(s int) time.Time { return start.Add(time.Duration(s) * time.Second) }
	var s phaseTimer
	for _, x := range [][2]int{{5, 6}, {0, 10}, {20, 30}, {25, 40}, {3, 3}, {50, 40}} {
		s.add(at(x[0]), at(x[1]))
	}
	s.begin(at(35))
	if got := s.seconds(at(45)); got != 35 || len(s.past) != 2 {
		t.Errorf("%v s in %v", got, s.past)
	}
	for i := range 10 * maxSpans {
		s.add(at(100+10*i), at(101+10*i))
	}
	if len(s.past) > maxSpans {
		t.Errorf("%d spans are remembered", len(s.past))
	}
}

func TestPickByBlobChecksEachImageOnce(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		images, checked string
		want            int
	}{
		{"aaa", "", 0},
		{"aabb", "ab", 2},
		{"acac", "ac", 0},
	} {
		_, p := newList()
		checked := ""
		p.imageHasBlob = func(root, _ digest.Digest) bool {
			checked += string(root)
			return root == "b"
		}
		var pulls []*TrackedPull
		for _, d := range tt.images {
			pulls = append(pulls, &TrackedPull{PullRecord: api.PullRecord{Digest: string(d)}})
		}
		if got := slices.Index(pulls, p.pickByBlob(pulls, "b/layer")); got != tt.want || checked != tt.checked {
			t.Errorf("%s: picked %d after checking %q, want %d after %q", tt.images, got, checked, tt.want, tt.checked)
		}
	}
}

func TestPullInOpenRanges(t *testing.T) {
	t.Parallel()
	const size = 100
	for name, tt := range map[string]struct {
		parts [][2]int64 // where each response began and ended
		state string
		bytes int64
	}{
		"in order":       {[][2]int64{{0, 45}, {40, 90}, {80, size}}, api.PullDone, size},
		"last first":     {[][2]int64{{80, size}, {0, 45}, {40, 90}}, api.PullDone, size},
		"a part missing": {[][2]int64{{80, size}, {0, 45}}, api.PullFailed, 65},
		"only the end":   {[][2]int64{{80, size}}, api.PullDone, 20},
	} {
		c, p := newList()
		o := p.pulls("10.0.0.1:1", "1", "a")
		for _, part := range tt.parts {
			client, _ := p.opens(t, "10.0.0.1:1", "layer")
			p.AddDiskBytes(context.WithValue(t.Context(), clientKey{}, client), o, image.Descriptor{Size: size})
			client.SetRange(part[0], part[1], size)
			client.Finish(part[1] == size, nil)
		}
		if r := o.record(c.now()); r.State != tt.state || r.FromDisk != tt.bytes {
			t.Errorf("%s: %s with %d bytes, want %s with %d", name, r.State, r.FromDisk, tt.state, tt.bytes)
		}
	}
}
