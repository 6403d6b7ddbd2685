package tags

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

var (
	app     = upstream.Ref{Host: "quay.io", Repo: "org/app", Tag: "1.0"}
	refuses = always(context.DeadlineExceeded) // as a dial that fails
)

// play runs a story of some nodes in a time of its own.
func play(t *testing.T, n int, story func(t *testing.T, r *registry, nodes []*node)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &registry{means: "one"}
		nodes := world(t, n, r)
		defer func() {
			for _, x := range nodes {
				x.Stop()
			}
		}()
		story(t, r, nodes)
	})
}

// pull wants a tag to mean something, and tells how long that took.
func (n *node) pull(t *testing.T, ref upstream.Ref, want string) (transfers.Pulled, time.Duration) {
	t.Helper()
	began := time.Now()
	got, err := n.Resolve(t.Context(), local, ref)
	if err != nil || got.Root.Digest != digest.FromString(want) {
		t.Fatalf("%s means %v, %v; want %q", ref, got, err, want)
	}
	return got, time.Since(began)
}

// fails wants a pull to fail, and tells how long that took.
func (n *node) fails(t *testing.T, ref upstream.Ref, want error) time.Duration {
	t.Helper()
	began := time.Now()
	if got, err := n.Resolve(t.Context(), local, ref); !errors.Is(err, want) {
		t.Fatalf("%s means %v, %v; want %v", ref, got, err, want)
	}
	return time.Since(began)
}

// A pull gets the registry's current result, even immediately after the previous pull.
func TestResolveReturnsCurrentTag(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		x := nodes[0]
		for _, text := range []string{"one", "two", "three"} {
			r.set(func(r *registry) { r.means = text })
			x.pull(t, app, text)
		}
		r.set(func(r *registry) { r.means, r.fails = "four", slow(9*time.Second) })
		if got, _ := x.pull(t, app, "four"); !got.Stale.IsZero() {
			t.Error("the answer of a slow registry is marked as old")
		}
		for _, err := range []error{api.ErrRegistryNotFound, api.ErrRegistryDenied} {
			r.set(func(r *registry) { r.fails = always(err) })
			if d := x.fails(t, app, err); d > 0 {
				t.Errorf("%v after %v", err, d)
			}
		}
		// An outage does not undo that.
		r.set(func(r *registry) { r.fails = refuses })
		x.fails(t, app, api.ErrUpstreamDenied)
	})
}

// With PullConfig.Fresh, a resolved tag is reused for that long.
func TestFresh(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		x := nodes[0]
		x.pullConfig.Fresh = 10 * time.Second
		x.pull(t, app, "one")
		r.set(func(r *registry) { r.means = "two" })
		time.Sleep(9 * time.Second)
		x.pull(t, app, "one")
		time.Sleep(time.Second)
		x.pull(t, app, "two")
	})
}

// Callers that arrive while a query is in flight share the next query.
func TestLateCallersShareNextQuery(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		x := nodes[0]
		x.pull(t, app, "one")
		r.questions()
		r.set(func(r *registry) { r.means, r.fails = "two", slow(time.Second) })
		var pulls sync.WaitGroup
		pulls.Go(func() { x.pull(t, app, "two") })
		synctest.Wait() // that question is on its way
		r.set(func(r *registry) { r.means = "three" })
		for range 20 {
			pulls.Go(func() { x.pull(t, app, "three") })
		}
		pulls.Wait()
		if n := r.questions(); n != 2 {
			t.Errorf("it was asked %d times", n)
		}
		// Who was answered late does not undo what is known since.
		r.set(func(r *registry) { r.fails = refuses })
		x.pull(t, app, "three")
	})
}

// A pull stops waiting for a slow registry after a few seconds. The late response serves the next pull.
func TestSlowRegistry(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		x := nodes[0]
		x.pull(t, app, "one")
		asked := time.Now()
		time.Sleep(time.Hour)
		r.set(func(r *registry) { r.means, r.fails = "two", slow(12*time.Second) })
		got, took := x.pull(t, app, "one")
		if took != 5*time.Second || !got.Stale.Equal(asked) || got.Whose != "" {
			t.Errorf("%v after %v", got, took)
		}
		synctest.Wait()
		if _, took := x.pull(t, app, "one"); took > RecoveryTimeout {
			t.Errorf("the next one waited for %v", took)
		}
		time.Sleep(12 * time.Second)
		r.set(func(r *registry) { r.fails = slow(9 * time.Second) }) // it answered lately
		if got, took := x.pull(t, app, "two"); took != 9*time.Second || !got.Stale.IsZero() {
			t.Errorf("then %v after %v", got, took)
		}
		// Where nobody has an answer, it is waited for.
		other := app
		other.Tag = "2.0"
		r.set(func(r *registry) { r.fails = slow(100 * time.Second) })
		if got, took := x.pull(t, other, "two"); took != 100*time.Second || !got.Stale.IsZero() {
			t.Errorf("a new tag: %v after %v", got, took)
		}
	})
}

// An unreachable registry delays no pull, and is authoritative again as soon as it recovers.
func TestUnreachableRegistry(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		x, other := nodes[0], app
		other.Tag = "2.0"
		x.pull(t, app, "one")
		for name, fails := range map[string]func(context.Context) error{"refuses": refuses, "silent": hangs} {
			time.Sleep(time.Minute)
			r.set(func(r *registry) { r.means, r.fails = "one", fails })
			if _, took := x.pull(t, app, "one"); took > 10*time.Second {
				t.Errorf("%s: the first pull took %v", name, took)
			}
			x.fails(t, other, api.ErrUpstream)
			for range 60 {
				time.Sleep(5 * time.Second)
				if got, took := x.pull(t, app, "one"); took > RecoveryTimeout || got.Stale.IsZero() {
					t.Fatalf("%s: %v after %v", name, got, took)
				}
			}
			r.set(func(r *registry) { r.means, r.fails = "two", nil })
			time.Sleep(x.pullConfig.Away)
			if got, _ := x.pull(t, app, "two"); !got.Stale.IsZero() {
				t.Errorf("%s: it is back, and its old answer serves", name)
			}
			r.set(func(r *registry) { r.means = "one" })
			x.pull(t, app, "one")
		}
	})
}

// A rate-limiting registry is not unreachable: every pull still queries it.
func TestBusyRegistry(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		x := nodes[0]
		x.pull(t, app, "one")
		time.Sleep(time.Minute)
		r.set(func(r *registry) { r.fails = always(api.ErrRegistryRateLimited) })
		r.questions()
		for range 5 {
			if got, took := x.pull(t, app, "one"); took > 0 || got.Stale.IsZero() {
				t.Errorf("%v after %v", got, took)
			}
			synctest.Wait()
		}
		if n := r.questions(); n < 5 {
			t.Errorf("it was asked %d times", n)
		}
		r.set(func(r *registry) { r.means, r.fails = "two", nil })
		x.pull(t, app, "two")
	})
}

// While a registry is unreachable, trusted authors resolve a tag if the user opted in and their record is the newest.
func TestTrustedAuthorFallback(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		x := nodes[0]
		x.pull(t, app, "one")
		known := time.Now()
		time.Sleep(time.Hour)
		since, said := known.Add(-time.Minute), ""
		x.Trusted = func(tag string) (*pulled.TagRecord, string) {
			if tag != "quay.io/org/app:1.0" && tag != "quay.io/org/app:2.0" {
				t.Errorf("they were asked for %s", tag)
			}
			if said != "" {
				return nil, said
			}
			return &pulled.TagRecord{Root: image.Descriptor{Digest: digest.FromString("two"), Size: 3}, Checked: since, By: []string{"alice"}}, "two (alice)"
		}
		other := app
		other.Tag = "2.0"
		r.set(func(r *registry) { r.means, r.fails = "two", refuses })
		x.pull(t, app, "one")
		x.fails(t, other, api.ErrUpstream)
		x.pullConfig.TrustPeople = true
		if got, _ := x.pull(t, app, "one"); len(got.People) > 0 {
			t.Errorf("what they said before: %+v", got)
		}
		since = known.Add(time.Minute)
		if got, took := x.pull(t, app, "two"); len(got.People) != 1 || !got.Stale.Equal(since) || took > 0 {
			t.Errorf("what they said since: %+v after %v", got, took)
		}
		x.pull(t, other, "two")
		said = "one (alice), two (bob)"
		if got, _ := x.pull(t, app, "one"); got.Said != said {
			t.Errorf("where they differ: %+v", got)
		}
		if _, err := x.Resolve(t.Context(), local, other); err == nil || !strings.Contains(err.Error(), said) {
			t.Errorf("where nobody knows: %v", err)
		}
		time.Sleep(time.Minute)
		r.set(func(r *registry) { r.means, r.fails = "three", nil })
		time.Sleep(time.Minute)
		if got, _ := x.pull(t, app, "three"); !got.Stale.IsZero() {
			t.Errorf("the registry is back: %+v", got)
		}
	})
}

// The first pulls after an outage get the answer of a distant registry, not an old error or image.
func TestPullAfterOutage(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		x := nodes[0]
		x.pull(t, app, "one")
		for _, tag := range []string{"new", app.Tag} {
			r.set(func(r *registry) { r.fails = refuses })
			x.pull(t, app, "one")
			r.set(func(r *registry) { r.means, r.fails = "two", slow(400*time.Millisecond) })
			x.pull(t, upstream.Ref{Host: app.Host, Repo: app.Repo, Tag: tag}, "two")
		}
	})
}
