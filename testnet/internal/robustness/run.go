// Package robustness runs random work and faults on a site, and checks its history against the manual's rules. It
// also compares pulls through a node with direct ones.
//
// A seed fixes the members, the images and the order of steps. Keys, jitter and goroutine scheduling still vary, so
// repeat a seed to see a rare failure again. A broken rule fails the test.
package robustness

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

const (
	steps      = 200 // a second apart, on average
	publicTags = 6
	settle     = 3 * time.Second
	quota      = 800_000 // about four images
	user       = "alice" // may pull the private tags
	scale      = 128     // one byte stands for so many, so nodes split layers from 64 KiB
)

// A run is one seed's world and history. Only the scenario's goroutine uses it.
type run struct {
	history
	t    *sim.T
	w    *world.World
	dice *rand.Rand
	step int

	site             world.Site
	author           *world.Member // never loses its data
	tags             []*tag
	images           []*world.Image
	kept             map[*world.Member][]*world.Image // pinned or published
	release, revoked *world.Image
	revokedAt        time.Time

	clocks map[string]*atomic.Int64 // how far each is ahead, by data directory
	judged map[rule]int
}

func newRun(t *sim.T, seed uint64) *run {
	r := &run{
		t:      t,
		w:      world.New(t),
		dice:   rand.New(rand.NewPCG(seed, 0)),
		kept:   map[*world.Member][]*world.Image{},
		clocks: map[string]*atomic.Int64{},
		judged: map[rule]int{},
	}
	r.w.ScaleDown(scale)
	return r
}

// Run runs one seed, on 3 + seed%7 members.
func Run(t *sim.T, seed uint64) {
	r := newRun(t, seed)
	r.addMembers(3 + int(seed%7))
	r.addImages()
	before := r.restingResources()
	for r.step = range steps {
		r.changeFaults()
		r.takeSample()
		r.work()
		time.Sleep(time.Duration(r.dice.IntN(2000)) * time.Millisecond)
	}
	r.finish()
	for _, p := range r.pulls {
		r.checkPull(p)
	}
	r.checkCopies()
	r.checkEviction()
	r.checkResources(before, r.restingResources())
	r.checkForecast()
	t.Logf("checks: %v", r.judged)
}

// addMembers starts members without a login, with one of their own, and with their clients' logins.
func (r *run) addMembers(n int) {
	small := func(cfg *node.Config) {
		world.Quota(quota)(cfg)
		cfg.Storage.Settle = settle
		cfg.OpenInOutage = []string{repositoryOf(publicTags + 1)}
		offset := new(atomic.Int64)
		r.clocks[cfg.Home] = offset
		cfg.Now = func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
	}
	r.site = r.w.Site(n-2, small)
	r.site.Add(small, world.Login(user))
	r.site.Add(small, world.ClientLogins)
	r.author = r.site[0]
}

func repositoryOf(tag int) string { return fmt.Sprintf("%s/org/app%d", world.RegistryName, tag) }

func hasLogin(m *world.Member) bool     { return m.Config.Upstream.Credentials != nil }
func relaysLogins(m *world.Member) bool { return m.Config.RegistryCA != "" }

// addImages fills the registry. All members pull a pinned image and two releases, which shows that the site works.
func (r *run) addImages() {
	r.release, r.revoked = r.author.Publish("tool:1", 20_000), r.author.Publish("tool:2", 20_000)
	r.kept[r.author] = []*world.Image{r.release}
	pinned := r.w.Registry.Push("org/pinned:1", 20_000)
	for _, img := range []*world.Image{pinned, r.release, r.revoked} {
		r.site.Pull(img.Name).WantImage(img)
	}
	for _, m := range r.site {
		_, err := m.API().Pin(r.t.Context(), api.PinRequest{Target: pinned.Name}, nil)
		r.must(err)
		r.kept[m] = append(r.kept[m], pinned)
	}
	for i := range publicTags + 2 {
		t := &tag{name: repositoryOf(i) + ":latest", private: i >= publicTags, openInOutage: i > publicTags}
		if t.private {
			r.w.Registry.MakePrivate(t.name, user)
		}
		r.tags = append(r.tags, t)
		r.push(t)
	}
}

// finish ends all faults and pulls. After a rest, every member must work again.
func (r *run) finish() {
	for _, f := range r.activeFaults() {
		f.end()
	}
	r.revoke()
	r.awaitPulls()
	time.Sleep(2 * time.Minute)
	r.takeSample()
	r.rollOut(r.tags[0])
	r.awaitPulls()
	for _, m := range r.site {
		r.pullRelease(m, r.revoked)
	}
	r.awaitPulls()
}

func (r *run) awaitPulls() {
	for _, p := range r.pulls {
		p.Wait()
	}
	r.takeSample()
}

func (r *run) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *run) oneIn(n int) bool { return r.dice.IntN(n) == 0 }

func pick[T any](r *run, from ...T) T { return from[r.dice.IntN(len(from))] }
