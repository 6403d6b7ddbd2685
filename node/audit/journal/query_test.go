package journal

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

func TestMatch(t *testing.T) {
	t.Parallel()
	hex := fmt.Sprintf("%064x", 0xabcdef)
	nginx := runs.Event{Kind: runs.Container, Name: "web", ID: "4f1c" + hex[4:], Image: "nginx:1.27", Config: "sha256:" + hex, Digest: "sha256:1" + hex[1:]}
	pulled := runs.Event{Kind: runs.Image, Action: runs.Pull, ID: "sha256:" + hex, Name: "docker.io/library/nginx:1.27"}
	latest := runs.Event{Kind: runs.Container, Image: "localhost:5000/docker.io/library/nginx"}
	for _, c := range []struct {
		f    Filter
		want [3]bool // nginx, pulled, latest
	}{
		{Filter{}, [3]bool{true, true, true}},
		{Filter{Image: "nginx"}, [3]bool{true, true, true}},
		{Filter{Image: "docker.io/library/nginx"}, [3]bool{true, true, true}},
		{Filter{Image: "localhost:5000/nginx:1.27"}, [3]bool{true, true, false}},
		{Filter{Image: "nginx:latest"}, [3]bool{false, false, true}},
		{Filter{Image: "other/nginx"}, [3]bool{}},
		{Filter{Image: "ngin"}, [3]bool{}},
		{Filter{Image: "sha256:" + hex}, [3]bool{true, true, false}},
		{Filter{Image: hex[:12]}, [3]bool{true, true, false}},
		{Filter{Image: "sha256:1" + hex[1:]}, [3]bool{true, false, false}},
		{Filter{Image: "nginx@sha256:1" + hex[1:]}, [3]bool{true, false, false}},
		{Filter{Container: "web"}, [3]bool{true, false, false}},
		{Filter{Container: "4f1c"}, [3]bool{true, false, false}},
		{Filter{Container: "we"}, [3]bool{}},
		{Filter{Container: "web", Image: "apache"}, [3]bool{}},
		{Filter{Image: "ngi\"nx"}, [3]bool{}},
	} {
		w := c.f.compileSimple()
		for i, e := range []runs.Event{nginx, pulled, latest} {
			if got := w.matches(e); got != c.want[i] {
				t.Errorf("%+v, event %d: %v", c.f, i, got)
			}
		}
	}
}

func TestLast(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Size = 4 << 20
	j := open(t, cfg)
	for at := 0; at < 9000; at += 1000 {
		add(t, j, at, at+1000)
	}
	numbers := func(f Filter, before uint64, limit int) (out []uint64) {
		t.Helper()
		list, err := j.Last(t.Context(), f, before, limit)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range list {
			out = append(out, e.Number)
		}
		return out
	}
	for _, c := range []struct {
		f      Filter
		before uint64
		limit  int
		want   string
	}{
		{Filter{}, 0, 3, "[8997 8998 8999]"},
		{Filter{}, 500, 2, "[498 499]"},
		{Filter{Image: "app7"}, 0, 4, "[5007 6007 7007 8007]"},
		{Filter{Image: "app7"}, 2007, 4, "[7 1007]"},
		{Filter{Image: "app7:1.0"}, 0, 100, "[7 7007]"},
		{Filter{Image: fmt.Sprintf("%064x", 7)}, 3000, 100, "[7 1007 2007]"},
		{Filter{Container: "web-4711"}, 0, 100, "[4711]"},
		{Filter{Image: "app7", Since: event(3000).At, Until: event(5007).At}, 0, 100, "[3007 4007 5007]"},
		{Filter{Image: "nobody"}, 0, 100, "[]"},
	} {
		if got := fmt.Sprint(numbers(c.f, c.before, c.limit)); got != c.want {
			t.Errorf("%+v before %d: %s, want %s", c.f, c.before, got, c.want)
		}
	}
}

func TestAfter(t *testing.T) {
	t.Parallel()
	j := open(t, testConfig(t))
	add(t, j, 0, 2000)
	f := Filter{Image: "app5"}
	got, next, err := j.After(t.Context(), f, 1000, 100, 0)
	if err != nil || len(got) != 1 || got[0].Number != 1005 || next != 2000 {
		t.Fatalf("%v, %d, %v", got, next, err)
	}
	if got, next, err = j.After(t.Context(), f, next, 100, 0); err != nil || len(got) != 0 || next != 2000 {
		t.Errorf("nothing came, and there is %v, %d, %v", got, next, err)
	}
	go func() { _ = j.Append(context.Background(), events(2000, 3000)) }()
	if got, _, err = j.After(t.Context(), f, next, 100, time.Hour); err != nil || len(got) != 1 || got[0].Number != 2005 {
		t.Errorf("%v, %v", got, err)
	}
	if got, next, err = j.After(t.Context(), Filter{}, 10, 2, 0); err != nil || len(got) != 2 || next != 12 {
		t.Errorf("%v, %d, %v", got, next, err)
	}
}

// million is a journal of a million events, of which each image has a thousand but the rare
// one, which has one of the first.
func million(b *testing.B) *Journal {
	b.Helper()
	cfg := testConfig(b)
	j := open(b, cfg)
	rare := event(3)
	rare.Image = "rare:1"
	if err := j.Append(b.Context(), []runs.Event{rare}); err != nil {
		b.Fatal(err)
	}
	for at := 0; at < 1_000_000; at += 20_000 {
		add(b, j, at, at+20_000)
	}
	return j
}

func BenchmarkLastOfAMillion(b *testing.B) {
	j := million(b)
	b.ReportMetric(float64(j.view().bytes())/float64(j.Size()), "B/event")
	for _, image := range []string{"app7", "rare", "nobody"} {
		b.Run(image, func(b *testing.B) {
			for b.Loop() {
				if _, err := j.Last(b.Context(), Filter{Image: image}, 0, 100); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	b.Run("since", func(b *testing.B) {
		for b.Loop() {
			if _, err := j.Since(event(999_000).At); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("open", func(b *testing.B) {
		for b.Loop() {
			k, err := Open(j.cfg)
			if err != nil {
				b.Fatal(err)
			}
			if err := k.Close(); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("checkpoint", func(b *testing.B) {
		for b.Loop() {
			if _, err := j.Checkpoint(j.Size()); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func BenchmarkAppend(b *testing.B) {
	for _, n := range []int{1, 20, 200, 20_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			j := open(b, testConfig(b))
			list := events(0, n)
			began := time.Now()
			for b.Loop() {
				if err := j.Append(b.Context(), list); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(n*b.N)/time.Since(began).Seconds(), "events/s")
		})
	}
}
