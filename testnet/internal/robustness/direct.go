package robustness

import (
	"errors"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

const (
	pullsPerRegistry = 4
	minLayer         = 16 << 20 / scale
	maxLayer         = 64 << 20 / scale

	// A failed direct pull is repeated once, after the kubelet's first backoff.
	maxAttempts = 2
	backoff     = 10 * time.Second
	// afterPull is how long the registry's work still counts for a pull. Timed faults end within it.
	afterPull = shortOutage + time.Second

	// A pull through the node may take maxSlowdown times as long as the direct one, plus maxExtraTime.
	maxSlowdown  = 1.5
	maxExtraTime = 10 * time.Second
	maxWorkRatio = 2
)

// A comparison is a new image, and the fault under which it is pulled without and with a node.
type comparison struct {
	registry *world.Registry
	image    *world.Image
	layers   map[digest.Digest]int64
	inject   injector

	isPrivate bool
}

// An outcome is one side of a comparison.
type outcome struct {
	last     *world.Pull
	attempts int
	took     time.Duration
	// work is the bytes of layers that the registry or its origin read, and lastWork the part of the last attempt.
	work, lastWork int64
}

// CompareWithDirect runs one seed of pulls from registries of all kinds. The same client pulls each image directly and
// then through a node, both times with the same fault.
func CompareWithDirect(t *sim.T, seed uint64) {
	r := newRun(t, seed)
	r.site = r.w.Site(1, world.Login(user))
	r.site.Add(world.ClientLogins)
	before := r.restingResources()
	r.checkSplitting()
	for i, kind := range registryKinds {
		registry, m := r.w.AddRegistry(kind.name+".example.com", fmt.Sprint("203.0.113.", 2+i)), pick(r, r.site...)
		kind.configure(registry)
		needsTokens := r.oneIn(2)
		if needsTokens {
			registry.RequireTokens()
		}
		for n := range pullsPerRegistry {
			c := r.newComparison(registry, fmt.Sprintf("org/app%d:1", n))
			c.isPrivate = r.oneIn(3)
			client := m.Containerd().WithRetries()
			if c.isPrivate {
				registry.MakePrivate(c.image.Name, user)
				client = client.As(user)
			}
			c.inject = r.pickInjector(c, needsTokens || c.isPrivate)
			r.compare(c, client)
		}
	}
	r.checkResources(before, r.restingResources())
	t.Logf("checks: %v", r.judged)
}

// checkSplitting makes sure that the other rules are tested on layers that nodes split.
func (r *run) checkSplitting() {
	defer r.w.Registry.Throttle(connectionRate)()
	img := r.w.Registry.Push("org/large:1", maxLayer)
	r.site[0].Pull(img.Name).WantImage(img)
	got := r.w.Registry.Downloads(fixture.LargestBlob(img.Layout))
	r.check(got.MostAtOnce > 1, violation{rule: layersSplit}, "the downloads of a large layer were %+v", got)
}

func (r *run) newComparison(registry *world.Registry, name string) comparison {
	sizes := make([]int64, pick(r, 1, 2))
	for i := range sizes {
		sizes[i] = minLayer + r.dice.Int64N(maxLayer-minLayer)
	}
	c := comparison{registry: registry, image: registry.Push(name, sizes...), layers: map[digest.Digest]int64{}}
	for d, size := range c.image.Blobs {
		if size >= minLayer {
			c.layers[d] = size
		}
	}
	return c
}

// compare gives the node as many attempts as the direct pull needed.
func (r *run) compare(c comparison, client world.Client) {
	direct := c.pull(client.WithoutNode(), maxAttempts)
	if !direct.last.Got(c.image) {
		r.t.Fatalf("%s, although the fault is over", direct.last)
	}
	through := c.pull(client, direct.attempts)
	p := &pull{Pull: through.last}
	r.check(!errors.Is(p.Err, world.ErrWrongBytes), violation{rule: rightBytes, pull: p}, "the bytes differ")
	r.check(p.Got(c.image), violation{rule: pullWorks, pull: p}, "attempt %d works without the node", direct.attempts)
	if !p.Got(c.image) {
		return
	}
	limit := time.Duration(maxSlowdown*float64(direct.took)) + maxExtraTime
	r.check(through.took <= limit, violation{rule: boundedDelay, pull: p},
		"it took %v in all, and %v without the node", through.took, direct.took)
	// containerd keeps the bytes of a failed attempt. This client downloads them again, which must not raise the limit.
	r.check(through.work <= maxWorkRatio*direct.lastWork, violation{rule: boundedWork, pull: p},
		"the registry read %d bytes, and %d without the node%s", through.work, direct.lastWork,
		c.registry.Responses(&world.Image{Layout: &testnet.Layout{Blobs: c.layers}}))
}

func (c comparison) pull(client world.Client, attempts int) (o outcome) {
	undo := c.inject()
	began, beforeFirst := time.Now(), c.work()
	beforeLast := beforeFirst
	o.last = client.Pull(c.image.Name)
	for o.attempts = 1; o.last.Err != nil && o.attempts < attempts; o.attempts++ {
		time.Sleep(backoff)
		beforeLast = c.work()
		o.last = client.Pull(c.image.Name)
	}
	o.took = time.Since(began)
	undo()
	time.Sleep(afterPull)
	c.registry.AwaitIdleOrigin()
	o.work, o.lastWork = c.work()-beforeFirst, c.work()-beforeLast
	return o
}

func (c comparison) work() (total int64) {
	for d := range c.layers {
		total += c.registry.Work(d)
	}
	return total
}
