package robustness

import (
	"slices"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A kind is a set of kinds of faults.
type kind uint

const (
	failing kind = 1 << iota
	limiting
	silent
	delaying
	throttled
	flaky // a single request is lost, late, cut or refused
	frozen
	stopped
	killed
	wiped // replaced by a member with a new identity and an empty disk
	partitioned
	skewed // its clock is ahead or behind, until it is corrected

	outage     = failing | limiting | silent
	ofRegistry = outage | delaying | throttled | flaky
	down       = stopped | killed | wiped
	ofMembers  = down | frozen | partitioned
)

type fault struct {
	period
	kind     kind
	members  []*world.Member // none for faults of the registry
	lastStep int
	undo     func() // nil once the fault is over
}

func (f *fault) end() {
	f.undo()
	f.to, f.undo = time.Now(), nil
}

func (r *run) activeFaults() []*fault {
	return slices.DeleteFunc(slices.Clone(r.faults), func(f *fault) bool { return f.undo == nil })
}

// changeFaults ends the faults that are due, and may start one. The registry and each member have one at a time.
func (r *run) changeFaults() {
	var active kind
	healthy := slices.Clone(r.site)
	for _, f := range r.activeFaults() {
		if r.step > f.lastStep {
			f.end()
			continue
		}
		active |= f.kind
		healthy = slices.DeleteFunc(healthy, func(m *world.Member) bool { return slices.Contains(f.members, m) })
	}
	f := &fault{period: period{from: time.Now()}, lastStep: r.step + pick(r, 1, 5, 15, 40)}
	switch {
	case r.step < steps/10: // the caches fill
		return
	case active&ofRegistry == 0 && r.oneIn(14):
		r.breakRegistry(f)
	case len(healthy) > 1 && r.oneIn(14):
		r.dice.Shuffle(len(healthy), func(i, j int) { healthy[i], healthy[j] = healthy[j], healthy[i] })
		r.breakMembers(f, healthy)
	default:
		return
	}
	r.faults = append(r.faults, f)
}

func (r *run) breakRegistry(f *fault) {
	f.kind = pick(r, failing, failing, limiting, silent, silent, delaying, throttled, throttled, flaky, flaky, flaky)
	switch f.kind {
	case failing:
		f.undo = r.w.Registry.Fail(pick(r, 500, 502, 503))
	case limiting:
		f.undo = r.w.Registry.Fail(429)
	case silent:
		f.undo = r.w.Registry.Silence()
	case delaying:
		f.undo = r.w.Registry.Delay(500 * time.Millisecond)
	case throttled:
		f.undo = r.w.Registry.Throttle(50_000)
	case flaky:
		request := pick(r, world.TagRequest, world.ManifestRequest, world.BlobRequest)
		f.undo = r.w.Registry.BreakRequest(request, 1+r.dice.Int64N(3), r.pickRequestFault(500, 503, 504))
	}
}

func (r *run) breakMembers(f *fault, healthy world.Site) {
	m := healthy[0]
	f.kind = pick(r, frozen, stopped, killed, wiped, wiped, partitioned, skewed, skewed)
	f.members, f.undo = healthy[:1], m.Start
	if f.kind&(wiped|skewed) != 0 && m == r.author {
		f.kind = killed
	}
	switch f.kind {
	case frozen:
		f.undo = m.Freeze()
	case stopped:
		m.Stop()
	case killed:
		m.Kill()
	case wiped:
		m.LoseData()
		delete(r.kept, m)
	case skewed:
		clock, step := r.clocks[m.Config.Home], pick(r, -time.Minute, time.Minute, time.Hour)
		r.w.Logf("%s's clock steps by %v", m, step)
		clock.Store(int64(step))
		f.undo = func() {
			r.w.Logf("%s's clock is corrected", m)
			clock.Store(0)
		}
	case partitioned:
		f.members = healthy[:1+r.dice.IntN(len(healthy)/2)]
		f.undo = r.w.Partition(f.members...)
	}
}

func (r *run) pickRequestFault(statuses ...int) world.RequestFault {
	late, wrong := world.Late(pick(r, 2*time.Second, 7*time.Second, 20*time.Second)), world.WrongStatus(pick(r, statuses...))
	return pick(r, world.Lost(), late, world.Cut(), wrong, wrong)
}
